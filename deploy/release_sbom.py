#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes a CycloneDX 1.5 bill of materials for each package of a release, and for its image.

usage: deploy/release_sbom.py RELEASE_FOLDER IMAGE.oci.tar

Each lists what is compiled into the programs, and Debian packages: those that the package depends
on, in the versions that it was built with, or all those of the image.
"""
import base64
import email
import hashlib
import json
import re
import subprocess
import sys
import tarfile
from email.message import Message
from pathlib import Path
from typing import Any
from urllib.parse import quote

ROOT = Path(__file__).resolve().parents[1]
NPM_LOCK = ROOT / "admin/console/web/package-lock.json"
Component = dict[str, Any]


def sha256(path: Path) -> list[dict[str, str]]:
    with path.open("rb") as file:
        return [{"alg": "SHA-256", "content": hashlib.file_digest(file, "sha256").hexdigest()}]


def component(namespace: str, name: str, version: str, qualifiers: str = "",
              licence: str = "", **more: Any) -> Component:
    purl = f"pkg:{namespace}/{quote(name)}@{quote(version, safe=':')}{qualifiers}"
    licences = {"licenses": [{"expression": licence}]} if licence else {}
    return {"type": "library", "bom-ref": purl, "name": name, "version": version, "purl": purl,
            **licences, **more}


def debian(name: str, version: str, codename: str, **more: Any) -> Component:
    return component("deb/debian", name, version, f"?distro={codename}", **more)


def npm_packages() -> list[Component]:
    found = []
    for path, entry in json.loads(NPM_LOCK.read_bytes())["packages"].items():
        name = path.rpartition("node_modules/")[2]
        if name and not entry.get("dev") and not re.match("@?esbuild(/|$)", name):  # the bundler
            digest = base64.b64decode(entry["integrity"].removeprefix("sha512-")).hex()
            found.append(component("npm", name, entry["version"], licence=entry["license"],
                                   hashes=[{"alg": "SHA-512", "content": digest}]))
    return found


def libraft(release: Path) -> Component:
    archive, = release.glob("raft_*.orig.tar.gz")
    version = archive.name.removeprefix("raft_").removesuffix(".orig.tar.gz")
    return component("github/cowsql", "raft", f"v{version}", hashes=sha256(archive),
                     licence="LGPL-3.0-only WITH LGPL-3.0-linking-exception")


def of_package(release: Path, package: Path) -> tuple[Component, list[Component], list[Component]]:
    """Returns presenced, what is compiled into it, and its dependencies."""
    codename = package.parent.name
    control = email.message_from_bytes(subprocess.check_output(["dpkg-deb", "--field", package]))
    built_with = dict(re.findall(r"(?m)^ (\S+) \(= (\S+)\)",
                                 package.with_suffix(".buildinfo").read_text()))
    inside = [libraft(release), *npm_packages()]
    if "node-llhttp" in built_with and "libllhttp" not in control["Depends"]:
        inside.append(debian("node-llhttp", built_with["node-llhttp"], codename, licence="MIT"))
    names = sorted({clause.split()[0] for clause in control["Depends"].split(",")})
    return (component("generic", "presenced", control["Version"], type="application",
                      licence="Apache-2.0 AND GPL-3.0-only",  # presenced-saml (ADR 10)
                      hashes=sha256(package)),
            inside,
            [debian(name, built_with[name], codename) if name in built_with
             else {"type": "library", "bom-ref": name, "name": name} for name in names])


def installed_in(image: Path) -> list[Message]:
    """The entries of dpkg's database in the last layer that has one."""
    status = b""
    with tarfile.open(image) as layout:
        def blob(descriptor: dict[str, str]) -> Any:
            return layout.extractfile(members["blobs/" + descriptor["digest"].replace(":", "/")])

        members = {member.name.removeprefix("./"): member for member in layout}
        index: Any = layout.extractfile(members["index.json"])
        for descriptor in json.load(blob(json.load(index)["manifests"][0]))["layers"]:
            with tarfile.open(fileobj=blob(descriptor), mode="r|*") as layer:
                for member in layer:
                    if member.name.removeprefix("./") == "var/lib/dpkg/status":
                        file = layer.extractfile(member)
                        status = file.read() if file else b""
    if not status:
        sys.exit(f"{image} has no list of its packages, /var/lib/dpkg/status")
    entries = map(email.message_from_bytes, status.strip().split(b"\n\n"))
    return [entry for entry in entries if entry["Status"].endswith(" installed")]


def write(path: Path, subject: Component, parts: list[Component]) -> None:
    path.write_text(json.dumps({
        "bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
        "metadata": {"component": subject}, "components": parts,
        "dependencies": [{"ref": subject["bom-ref"], "dependsOn": [p["bom-ref"] for p in parts]}],
    }, indent=1) + "\n")


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    release, image = Path(sys.argv[1]), Path(sys.argv[2])
    for package in release.glob("pool/*/presenced_*.deb"):
        presenced, inside, dependencies = of_package(release, package)
        write(release / f"{package.stem}.cdx.json", presenced, inside + dependencies)
        if package.parent.name == "trixie":
            system = [debian(entry["Package"], entry["Version"], "trixie")
                      for entry in installed_in(image) if entry["Package"] != "presenced"]
            write(image.with_suffix(".cdx.json"),
                  {"type": "container", "bom-ref": image.name, "name": "presenced",
                   "version": presenced["version"], "hashes": sha256(image)},
                  [presenced, *inside, *system])


if __name__ == "__main__":
    main()
