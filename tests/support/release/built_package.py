# SPDX-License-Identifier: Apache-2.0
"""The Debian packages of HEAD and container images, each built once into build/packages.

PRESENCED_PACKAGES=FOLDER takes FOLDER/bookworm and FOLDER/trixie instead, such as a release's pool,
and makes the image from the latter. PRESENCED_IMAGE_FILE=FILE takes that image.
"""
import hashlib
import os
import shutil
import tempfile
from pathlib import Path

from cases import Skip, expect
from release.debian_root import host
from server import ROOT

FOLDER = ROOT / "build/packages"
BUILD = Path(os.environ.get("PRESENCED_BUILD", ROOT / "build/release"))
IMAGE_CACHE = Path("/var/tmp/presenced-images")  # bases and layers
PROGRAMS = {"presenced": "bin", "presencectl": "bin", "presenced-saml": "libexec/presenced"}


def package(codename):
    if os.getuid() != 0:
        raise Skip("run as root")
    commit = host("git", "-C", ROOT, "rev-parse", "HEAD").strip()
    given = os.environ.get("PRESENCED_PACKAGES")
    folder = Path(given or FOLDER / commit).resolve() / codename
    if not given and not any(folder.glob("presenced_*.deb")):
        folder.mkdir(parents=True, exist_ok=True)
        source = folder / "source.tar"
        host("git", "-C", ROOT, "archive", "--prefix=presenced/", "-o", source, commit)
        host(ROOT / "deploy/debian/build-clean", codename, source,
             Path("/var/tmp/presenced-roots", codename), folder)
        source.unlink()
    found = list(folder.glob("presenced_*.deb"))
    expect(len(found) == 1, folder, "must have one package:", found)
    return found[0]


def base(codename: str) -> Path:
    """The root file system of a base image, as a tar file."""
    IMAGE_CACHE.mkdir(exist_ok=True)
    path = IMAGE_CACHE / f"{codename}.tar"
    host(ROOT / "deploy/container/base", codename, path)
    return path


def build_image(tree: Path, inputs: list[Path], *options: str | Path) -> Path:
    inputs = [*inputs, tree / "Containerfile", tree / "deploy/packages",
              *sorted((tree / "deploy/container").iterdir())]
    path = FOLDER / f"{hashlib.sha256(b''.join(map(Path.read_bytes, inputs))).hexdigest()}.oci.tar"
    if not path.exists():
        FOLDER.mkdir(parents=True, exist_ok=True)
        host(tree / "deploy/container/build", *options, "--cache", IMAGE_CACHE, "--output", path)
    return path


def image_of(build: Path, entrypoint: Path | None = None) -> Path:
    """The image localhost/presenced with a build's programs, on this machine's Debian release."""
    with tempfile.TemporaryDirectory() as name:
        tree = Path(name)
        shutil.copy(ROOT / "Containerfile", tree)
        shutil.copytree(ROOT / "deploy", tree / "deploy")
        if entrypoint:
            shutil.copyfile(entrypoint, tree / "deploy/container/entrypoint")
        programs = [build / one for one in PROGRAMS if (build / one).exists()]
        for program in programs:
            host("install", "-Dst", tree / "files/usr" / PROGRAMS[program.name], program)
        return build_image(tree, programs, "--files", tree / "files")


def image() -> Path:
    if given := os.environ.get("PRESENCED_IMAGE_FILE"):
        return Path(given).resolve()
    if "PRESENCED_PACKAGES" in os.environ:
        return build_image(ROOT, [package("trixie")], "--package", package("trixie"))
    return image_of(BUILD)
