# SPDX-License-Identifier: Apache-2.0
"""Packs a root file system and the image's configuration as an OCI image layout in a tar file.

usage: oci_archive.py ROOT.tar OUTPUT.tar VERSION DEBIAN-ARCHITECTURE SECONDS-SINCE-1970
"""
import gzip
import hashlib
import io
import json
import re
import sys
import tarfile
import time

NAME = "localhost/presenced:latest"
SECOND_NS = 10**9
PORTS = (5222, 5223, 5443, 5061, 5063, 5269, 5270, 6972, 7400, 7500, 8083, 8443, 9443)
ARCHITECTURES = {"i386": "386", "ppc64el": "ppc64le", "armhf": "arm"}  # where OCI's name differs
# These describe the machine that built the image. Engines supply their own devices and names.
LEFT_OUT = re.compile(r"\./(dev/.+|etc/apt/.+|etc/hostname|etc/resolv\.conf|.*/presenced-image-.*)")
# OCI's own image configuration has no health check, and Podman ignores one there.
MANIFEST = "application/vnd.docker.distribution.manifest.v2+json"
CONFIG = "application/vnd.docker.container.image.v1+json"
LAYER = "application/vnd.docker.image.rootfs.diff.tar.gzip"


def digest(data: bytes) -> str:
    return f"sha256:{hashlib.sha256(data).hexdigest()}"


def blob_path(data: bytes) -> str:
    return f"blobs/{digest(data).replace(':', '/')}"


def descriptor(media_type: str, data: bytes) -> dict[str, object]:
    return {"mediaType": media_type, "digest": digest(data), "size": len(data)}


def encode(value: object) -> bytes:
    return json.dumps(value, sort_keys=True).encode()


def read_root(path: str) -> bytes:
    out = io.BytesIO()
    with tarfile.open(path) as root, tarfile.open(fileobj=out, mode="w") as layer:
        for member in root:
            if not LEFT_OUT.fullmatch(member.name):
                layer.addfile(member, root.extractfile(member) if member.isfile() else None)
    return out.getvalue()


def container_config(version: str) -> dict[str, object]:
    return {
        "User": "5222:5222",
        "Entrypoint": ["/usr/local/bin/presenced-entrypoint"],
        "Env": ["PATH=/usr/local/bin:/usr/sbin:/usr/bin", "LANG=C.UTF-8", "TMPDIR=/tmp",
                "PRESENCECTL_NODE=/var/lib/presenced/run/admin.sock"],
        "Volumes": {"/var/lib/presenced": {}},
        "ExposedPorts": {f"{port}/tcp": {} for port in PORTS},
        "StopSignal": "SIGTERM",
        "Healthcheck": {
            "Test": ["CMD", "curl", "--silent", "--show-error", "--fail-with-body", "--insecure",
                     "--noproxy", "*", "--config", "/var/lib/presenced/health.curl"],
            "Interval": 10 * SECOND_NS, "Timeout": 5 * SECOND_NS, "StartPeriod": 60 * SECOND_NS,
            "Retries": 3},
        "Labels": {"org.opencontainers.image.title": "presenced",
                   "org.opencontainers.image.version": version},
    }


def image_files(root: bytes, version: str, architecture: str, seconds: int) -> dict[str, bytes]:
    created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))
    layer = gzip.compress(root, compresslevel=6, mtime=0)
    config = encode({"architecture": ARCHITECTURES.get(architecture, architecture), "os": "linux",
                     "created": created, "config": container_config(version),
                     "history": [{"created": created, "created_by": "deploy/container/build"}],
                     "rootfs": {"type": "layers", "diff_ids": [digest(root)]}})
    manifest = encode({"schemaVersion": 2, "mediaType": MANIFEST,
                       "config": descriptor(CONFIG, config), "layers": [descriptor(LAYER, layer)]})
    names = {"org.opencontainers.image.ref.name": NAME, "io.containerd.image.name": NAME}
    return {
        "oci-layout": encode({"imageLayoutVersion": "1.0.0"}),
        "index.json": encode({"schemaVersion": 2, "manifests": [
            {**descriptor(MANIFEST, manifest), "annotations": names}]}),
        # What `docker load` reads.
        "manifest.json": encode([{"Config": blob_path(config), "RepoTags": [NAME],
                                  "Layers": [blob_path(layer)]}]),
        **{blob_path(blob): blob for blob in (manifest, config, layer)},
    }


def main(root: str, output: str, version: str, architecture: str, seconds: str) -> None:
    files = image_files(read_root(root), version, architecture, int(seconds))
    with tarfile.open(output, "w") as archive:
        for path, data in files.items():
            member = tarfile.TarInfo(path)
            member.size, member.mtime = len(data), int(seconds)
            archive.addfile(member, io.BytesIO(data))


if __name__ == "__main__":
    main(*sys.argv[1:])
