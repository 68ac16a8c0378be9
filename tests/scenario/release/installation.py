#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`cmake --install` into a temporary prefix, the version, and the scripts of a release.

clean_install.py is the long form.
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile


sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect
from release.signing_key import signing_key
from server import DOMAIN, ROOT

BUILD = pathlib.Path(os.environ.get("PRESENCED_BUILD", ROOT / "build/release"))
FILES = ("lib/sysusers.d/presenced.conf", "lib/tmpfiles.d/presenced.conf",
         "share/man/man1/presencectl.1", "share/man/man5/presenced.yaml.5",
         "share/man/man8/presenced.8", "share/bash-completion/completions/presencectl",
         "share/zsh/vendor-completions/_presencectl",
         "share/fish/vendor_completions.d/presencectl.fish",
         "share/presenced/monitoring/alerts.yaml", "share/presenced/monitoring/dashboard.json",
         "share/doc/presenced/manual/README.md", "share/doc/presenced/manual/docs/install.md",
         "share/doc/presenced/manual/docs/start/install.md", "share/doc/presenced/LICENSE.libraft",
         "share/doc/presenced/manual/docs/reference/api.md", "share/presenced/openapi.json",
         "share/presenced/proto/grpc/health/v1/health.proto")


def run(*command, fails_with=None, **variables):
    done = subprocess.run(command, capture_output=True, text=True, check=False,
                          env=os.environ | variables)
    expect(done.returncode != 0 and fails_with in done.stderr if fails_with
           else done.returncode == 0, *command, done.stdout, done.stderr)
    return done.stdout


def own_apt(folder, sources):
    """The variables for an apt that knows only these sources, and changes nothing outside."""
    for name in ("sources", "state/lists/partial", "cache"):
        (folder / name).mkdir(parents=True, exist_ok=True)
    (folder / "sources/test.sources").write_text(sources)
    (folder / "apt.conf").write_text(
        f'Dir::Etc {{ Main "/dev/null"; Parts "{folder}/cache"; SourceList "/dev/null"; '
        f'SourceParts "{folder}/sources"; }};\n'
        f'Dir::State "{folder}/state"; Dir::Cache "{folder}/cache"; APT::Sandbox::User "root";\n')
    return {"APT_CONFIG": str(folder / "apt.conf")}


@case
def installed_files_work_in_their_prefix():
    with tempfile.TemporaryDirectory() as folder:
        prefix = pathlib.Path(folder)
        run("cmake", "--install", BUILD, "--prefix", prefix)
        for name in FILES:
            expect((prefix / name).read_text(), name, "is empty")
        unit = (prefix / "lib/systemd/system/presenced@.service").read_text()
        expect(f"ExecStart={prefix}/bin/presenced " in unit, unit)
        versions = {run(prefix / "bin" / name, "--version").removeprefix(name + " ")
                    for name in ("presenced", "presencectl")}
        expect(len(versions) == 1 and re.fullmatch(r"\d+\.\d+\.\d+(\+[0-9a-f]{8})?\n", *versions),
               versions)
        expect((prefix / "libexec/presenced/presenced-saml").exists(), "no presenced-saml")
        examples = list(prefix.glob("share/presenced/examples/*.yaml"))
        expect(examples, "no example node files")
        for example in examples:
            run(prefix / "bin/presenced", "--print-config", example)


@case
def libraft_is_verified_and_downloaded_once():
    kept = re.search(r"PRESENCED_RAFT_DIR:PATH=(.*)", (BUILD / "CMakeCache.txt").read_text())[1]
    archive = next(pathlib.Path(kept).glob("raft_*.tar.gz"))
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        served = folder / "mirror/pool/main/r/raft" / archive.name
        served.parent.mkdir(parents=True)
        apt = own_apt(folder, f"Types: deb\nURIs: copy:{folder}/mirror\nSuites: bookworm\n"
                              "Components: main\n")

        def download(target, local="", fails_with=None):
            run(ROOT / "deploy/libraft", "--download", folder / target, fails_with=fails_with,
                PRESENCED_RAFT_ARCHIVE=str(local), **apt)
            expect((folder / target / archive.name).exists() == (not fails_with), target)

        download("a", fails_with=f"Failed to fetch copy:{served}")
        served.write_text("<html>an error page</html>")
        download("a", fails_with=f"copy:{served} has the wrong checksum")
        download("a", served, fails_with=f"libraft: {served} has the wrong checksum")
        download("a", folder / "none", fails_with="PRESENCED_RAFT_ARCHIVE is not a readable file")
        shutil.copy(archive, served)
        download("a")
        served.unlink()
        download("a")
        download("b", archive)
    expect("libraft" not in run("ldd", BUILD / "presenced"), "it links the system's libraft")


@case
def the_programs_need_no_library_of_the_compiler():
    """dh_strip also needs the build ID, for the package of debug symbols."""
    for name in ("presenced", "presencectl", "presenced-saml"):
        said = run("readelf", "--dynamic", "--notes", BUILD / name)
        expect("Build ID" in said and not re.search("RPATH|RUNPATH", said), name, said)
    libraries = f"/usr/lib/{run('dpkg-architecture', '-qDEB_HOST_MULTIARCH').strip()}"
    run(BUILD / "presenced", "--version", LD_LIBRARY_PATH=libraries, LD_BIND_NOW="1")


@case
def an_old_tool_is_named_with_the_command_that_replaces_it():
    with tempfile.TemporaryDirectory() as name:
        node = pathlib.Path(name, "node")
        node.write_text("#!/bin/sh\necho v18.20.4\n")
        node.chmod(0o755)
        for tool, variables in (("GCC 16", {"CC": "/usr/bin/gcc"}),  # Debian's
                                ("Node.js 26", {"PATH": f"{name}:{os.environ['PATH']}"})):
            done = subprocess.run(
                ["cmake", "--fresh", "-GNinja", "-S", ROOT, "-B", f"{name}/build",
                 f"-DPRESENCED_RAFT_DIR={ROOT}/build/libraft"],
                env=os.environ | variables, capture_output=True, text=True, check=False)
            said = " ".join(done.stderr.split())
            expect(done.returncode and f"needs {tool}, and this is" in said, said)
            expect("./deploy/packages compile" in said, said)


@case
def packages_refuses_an_unknown_system():
    with tempfile.TemporaryDirectory() as name:
        script, system = pathlib.Path(name, "packages"), pathlib.Path(name, "os-release")
        script.write_text(
            (ROOT / "deploy/packages").read_text().replace("/etc/os-release", str(system)))
        run("bash", script, "--list", "build", fails_with="this is an unknown system")
        system.write_text('ID=ubuntu\nVERSION_CODENAME=noble\nPRETTY_NAME="Ubuntu 24.04 LTS"\n')
        run("bash", script, "--list", "build", fails_with="this is Ubuntu 24.04 LTS")
        for path, command in (("deploy/demo", "docker compose up"), ("tests/run", "docker run")):
            copy = pathlib.Path(name, path)
            copy.parent.mkdir()
            shutil.copy(ROOT / path, copy)
            run("install", script, f"{name}/deploy")
            run(copy, fails_with=command)
        system.write_text("ID=debian\nVERSION_CODENAME=trixie\n")
        expect("libllhttp-dev" in run("bash", script, "--list", "build").split())


@case
def apt_trusts_the_repository_until_it_is_changed():
    script, key, url = ROOT / "deploy/release_repository", f"release@{DOMAIN}", f"https://{DOMAIN}/p"
    with tempfile.TemporaryDirectory() as name, signing_key() as keyring:
        folder = pathlib.Path(name)
        release = folder / "release"
        (folder / "package/DEBIAN").mkdir(parents=True, mode=0o755)
        for number, codename in ((12, "bookworm"), (13, "trixie")):
            (folder / "package/DEBIAN/control").write_text(
                f"Package: presenced\nVersion: 9+deb{number}\nMaintainer: <{key}>\nDescription: x\n"
                f"Architecture: {run('dpkg', '--print-architecture')}")
            (release / "pool" / codename).mkdir(parents=True)
            run("dpkg-deb", "--build", folder / "package", release / "pool" / codename)
        run(script, "nobody", url, release, GNUPGHOME=keyring, fails_with="no secret key nobody")
        run(script, key, DOMAIN, release, GNUPGHOME=keyring, fails_with="not an HTTP or HTTPS URL")
        run(script, key, url + "/", release, GNUPGHOME=keyring)

        def apt_for(number, place):
            sources = (release / f"debian{number}.sources").read_text()
            return own_apt(folder / place, sources.replace(f"{url}\n", f"copy:{release}\n"))

        for number in (12, 13):
            apt = apt_for(number, str(number))
            run("apt-get", "update", "--error-on=any", **apt)
            offered = run("apt-cache", "madison", "presenced", **apt)
            expect(re.findall(r"9\+deb\d+", offered) == [f"9+deb{number}"], offered)
        index = release / "dists/trixie/InRelease"
        index.write_text(index.read_text().replace("Label: presenced", "Label: changed"))
        run("apt-get", "update", fails_with="is not signed", **apt_for(13, "changed"))


@case
def the_version_follows_the_commit():
    """Builds the version library in a project that has nothing else."""
    def built(tree):
        if not (tree / "build").exists():
            run("cmake", "-GNinja", "-S", tree, "-B", tree / "build")
        run("cmake", "--build", tree / "build")
        library = tree / "build/libbuild_version.a"
        return re.search(rb"\0(1\.2\.3[^\0]*)", library.read_bytes())[1].decode(), \
            library.stat().st_mtime_ns

    def commit(tree):
        run("git", "-C", tree, "-c", "user.name=test", "-c", "user.email=test@im.test", "commit",
            "--allow-empty", "--no-gpg-sign", "-m", "test")
        return "1.2.3+" + run("git", "-C", tree, "rev-parse", "HEAD")[:8]

    with tempfile.TemporaryDirectory() as folder:
        clone, linked, archive = (pathlib.Path(folder, n) for n in ("clone", "linked", "archive"))
        for name in ("deploy/version", "deploy/.gitattributes", "deploy/cmake/version.cmake",
                     "base/sys/build_version.h"):
            (clone / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, clone / name)
        (clone / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 3.25)\nproject(presenced VERSION 1.2.3 LANGUAGES C)\n"
            "include(deploy/cmake/version.cmake)\n")
        run("git", "init", clone)
        run("git", "-C", clone, "add", ".")
        first = commit(clone)
        before = built(clone)
        expect(before[0] == first and built(clone) == before, "wrong, or built again:", before)
        second = commit(clone)
        expect(built(clone)[0] == second, "a new commit was not noticed")

        run("git", "-C", clone, "worktree", "add", "--detach", linked)
        expect(commit(linked) == run(linked / "deploy/version").strip() != second, "worktree")
        archive.mkdir()
        run("git", "-C", clone, "archive", "-o", archive / "source.tar", "HEAD")
        run("tar", "-xf", archive / "source.tar", "-C", archive)
        expect(run(archive / "deploy/version").strip() == second, "archive")
        expect(run(archive / "deploy/version", "--time")
               == run("git", "-C", clone, "log", "-1", "--format=%ct"), "the archive's time")
        package = run(archive / "deploy/version", "--package")
        expect(re.fullmatch(rf"1\.2\.3\+git\d{{14}}\.{second[-8:]}\n", package), package)
        expect(package == run(clone / "deploy/version", "--package"), "the packages differ")
        copy = shutil.copytree(linked, clone / "copy", ignore=shutil.ignore_patterns(".git"))
        expect(run(copy / "deploy/version") == "1.2.3\n", "it took another repository's commit")


if __name__ == "__main__":
    sys.exit(cases.main())
