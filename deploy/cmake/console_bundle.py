#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Bundles the web console and writes it as the table of admin/console/console_assets.h.

usage: console_bundle.py OUTPUT.c [NPM_FOLDER]

NPM_FOLDER receives the libraries of package-lock.json, unless it has them already. Without it,
the table is empty.
"""

import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

WEB = pathlib.Path(__file__).resolve().parents[2] / "admin/console/web"
TYPES = {
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".svg": "image/svg+xml",
    ".txt": "text/plain",
}


def install(folder: pathlib.Path, *options: str) -> pathlib.Path:
    """Returns node_modules. Several builds may share the folder."""
    folder.mkdir(parents=True, exist_ok=True)
    wanted = (WEB / "package-lock.json").read_text()
    with (folder / "installed").open("a+") as stamp:
        fcntl.flock(stamp, fcntl.LOCK_EX)
        stamp.seek(0)
        if stamp.read() != wanted:
            stamp.truncate(0)
            for name in ("package.json", "package-lock.json"):
                shutil.copy(WEB / name, folder)
            command = [
                "npm",
                "ci",
                "--ignore-scripts",
                "--no-audit",
                "--no-fund",
                "--no-update-notifier",
                "--loglevel=error",
                *options,
            ]
            if subprocess.run(command, cwd=folder, check=False).returncode:
                sys.exit(
                    "npm could not fetch the console's libraries; "
                    "-DPRESENCED_CONSOLE=OFF builds without the console"
                )
            stamp.write(wanted)
    return folder / "node_modules"


def bundle(modules: pathlib.Path) -> dict[str, bytes]:
    with tempfile.TemporaryDirectory() as out:
        subprocess.run(
            [
                modules / ".bin/esbuild",
                "console=main.tsx",
                "--bundle",
                "--minify",
                "--format=esm",
                "--target=es2022",
                "--charset=utf8",
                "--log-level=warning",
                f"--outdir={out}",
            ],
            cwd=WEB,
            env={**os.environ, "NODE_PATH": str(modules)},
            check=True,
        )
        paths = [*sorted(pathlib.Path(out).iterdir()), WEB / "index.html", WEB / "icon.svg"]
        files = {path.name: path.read_bytes() for path in paths}
    files["licenses.txt"] = b"\n".join(
        f"{name}\n\n".encode() + (modules / name / "LICENSE").read_bytes()
        for name in ("papaparse", "preact", "uplot")
    )
    return files


def c_row(name: str, data: bytes) -> str:
    lines = ("".join(f"\\{byte:03o}" for byte in data[i : i + 40]) for i in range(0, len(data), 40))
    body = "\n".join(f'"{line}"' for line in lines)
    return (
        f'{{"/{name.removesuffix("index.html")}", "{TYPES[pathlib.Path(name).suffix]}", '
        f'"\\"{hashlib.sha256(data).hexdigest()[:32]}\\"", {{\n{body}, {len(data)}}}}},\n'
    )


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    files = (
        bundle(install(pathlib.Path(sys.argv[2]).resolve(), "--omit=dev")) if sys.argv[2:] else {}
    )
    pathlib.Path(sys.argv[1]).write_text(
        '#include "admin/console/console_assets.h"\n'
        "const struct console_assets_file console_assets_files[] = {\n"
        + "".join(c_row(name, data) for name, data in files.items())
        + "{0}};\n"
    )


if __name__ == "__main__":
    main()
