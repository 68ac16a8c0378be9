# SPDX-License-Identifier: Apache-2.0
"""The programs of earlier releases, built once from the repository's history."""
import email.utils
import fcntl
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from cases import Skip, expect
from server import ROOT

sys.path.insert(0, str(ROOT / "deploy/cmake"))
from source_groups import groups_of

RELEASES = {"0.1.0": "a33fadf", "0.2.0": "346ed9f4", "0.3.0": "ec5906a7", "0.4.0": "d7c63ba8",
            "0.5.0": "7d95d61c", "0.6.0": "72c8060c"}
# Tests run only this release. The others are built to save their data, and for one benchmark.
PREVIOUS = RELEASES["0.6.0"]
LAYERS = ("base", "proto", "replication", "cluster", "admin", "node")
LIBRAFT = ROOT / "build/libraft"
UNITY_BUILD = """function(compile_by_folder)
    get_directory_property(targets BUILDSYSTEM_TARGETS)
    set_target_properties(${targets} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
endfunction()
cmake_language(DEFER CALL compile_by_folder)
"""
# As in deploy/debian/rules.
DEBIAN_LIBRARIES = "override_dh_shlibdeps:\n\tdh_shlibdeps -l/usr/lib/$(DEB_HOST_MULTIARCH)\n"


def quick_options(folder: Path) -> list[str]:
    """For the quickest build of the sources in the folder: no optimization, debug information,
    warnings or console, and one translation unit for the files of a folder."""
    sources = sorted(path for layer in LAYERS for path in (folder / layer).rglob("*.c"))
    lines = [UNITY_BUILD]
    for number, group in enumerate(groups_of(sources)):
        files = " ".join(str(path.relative_to(folder)) for path in group)
        lines.append(f"set_source_files_properties({files} PROPERTIES UNITY_GROUP g{number})\n")
    (folder / "unity.cmake").write_text("".join(lines))
    return ["-DPRESENCED_CONSOLE=OFF", "-DCMAKE_C_FLAGS=-O0 -w -pipe",
            f"-DCMAKE_PROJECT_INCLUDE={folder}/unity.cmake"]


def run(*command, folder=ROOT, **variables):
    done = subprocess.run(command, cwd=folder, env=os.environ | variables, text=True,
                          capture_output=True, check=False)
    expect(done.returncode == 0, done.stdout[-2000:], done.stderr[-2000:])


def count_usable_blocks(folder: Path) -> None:
    """Earlier releases derive their disk reserve from all blocks, also the reserved ones. Where a
    quota reserves most of a large disk, they would refuse every upload."""
    for source in folder.glob("replication/**/free*space.c"):
        usable = "(s.f_blocks - s.f_bfree + s.f_bavail) *"
        source.write_text(source.read_text().replace("s.f_blocks *", usable))


def released_build(commit: str, is_optimized: bool = False) -> Path:
    """Returns the folder with presenced and presencectl. Optimized means the release preset."""
    folder = ROOT / "build" / f"released-{commit}"
    programs = "release" if is_optimized else "bin"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if (folder / programs / "done").exists():
            return folder / programs
        archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True,
                                 check=False)
        if archive.returncode:
            raise Skip(f"needs a clone with commit {commit}: git fetch --unshallow")
        subprocess.run(["tar", "-xC", folder], input=archive.stdout, check=True)
        count_usable_blocks(folder)
        options = ["--preset", "release"] if is_optimized else quick_options(folder)
        # Older ones ask pkg-config for libraft. A failed attempt may have cached the system's.
        run(ROOT / "deploy/libraft", LIBRAFT)
        run("cmake", "--fresh", *options, "-GNinja", "-B", programs, "-DBUILD_TESTING=OFF",
            f"-DPRESENCED_RAFT_DIR={LIBRAFT}",
            folder=folder, PKG_CONFIG_PATH=str(LIBRAFT / "lib/pkgconfig"))
        run("cmake", "--build", programs, "--target", "presenced", "presencectl", folder=folder)
        (folder / programs / "done").touch()
    return folder / programs


def released_package(commit: str = PREVIOUS) -> Path:
    """The release's Debian package for this machine's Debian, from its own packaging and its quick
    build. It has the version RELEASE+git0.COMMIT, and libraft is inside it."""
    folder = released_build(commit).parent
    release = re.search(r"presenced VERSION (\S+)", (folder / "CMakeLists.txt").read_text())[1]
    work = folder / "deb/presenced"
    with open(folder / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (work / "done").exists():
            shutil.rmtree(work.parent, ignore_errors=True)
            debian = shutil.copytree(folder / "deploy/debian", work / "debian")
            for name, old, new in (("control", r"libraft0 \(.*\),\s*", ""),
                                   ("rules", "/build/release", "/bin"),
                                   ("rules", r"\Z", DEBIAN_LIBRARIES)):
                (debian / name).write_text(re.sub(old, new, (debian / name).read_text()))
            maintainer = re.search("Maintainer: (.*)", (debian / "control").read_text())[1]
            (debian / "changelog").write_text(
                f"presenced ({release}+git0.{commit}) unstable; urgency=medium\n\n"
                f"  * Built for tests.\n\n -- {maintainer}  {email.utils.formatdate()}\n")
            run("dpkg-buildpackage", "--build=binary", "--no-sign", folder=work,
                PRESENCED_SOURCE=str(folder), DEB_BUILD_OPTIONS="noautodbgsym")
            (work / "done").touch()
    return next(work.parent.glob("presenced_*.deb"))
