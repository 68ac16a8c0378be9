#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Bundles the web console and the web client, and writes them as the tables of
admin/console/console_assets.h and node/xmpp/web/chat_page.h.

usage: web_bundle.py OUTPUT.c [NPM_FOLDER]

NPM_FOLDER receives the libraries of package-lock.json, unless it has them already. Without it,
the tables are empty.
"""

import fcntl
import gzip
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from embed import Embedder

ROOT = pathlib.Path(__file__).resolve().parents[2]
CONSOLE = ROOT / "admin/console/web"  # has the npm package of both
CHAT = ROOT / "node/xmpp/web/chat"
TYPES = {
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".svg": "image/svg+xml",
    ".png": "image/png",
    ".json": "application/json",
    ".txt": "text/plain; charset=utf-8",
}
EMOJI_VERSION_MAX = 13  # newer ones are missing from the fonts of many systems


def install(folder: pathlib.Path, *options: str) -> pathlib.Path:
    """Returns node_modules. Several builds may share the folder."""
    folder.mkdir(parents=True, exist_ok=True)
    wanted = (CONSOLE / "package-lock.json").read_text()
    with (folder / "installed").open("a+") as stamp:
        fcntl.flock(stamp, fcntl.LOCK_EX)
        stamp.seek(0)
        if stamp.read() != wanted:
            stamp.truncate(0)
            for name in ("package.json", "package-lock.json"):
                shutil.copy(CONSOLE / name, folder)
            command = [
                "npm",
                "ci",
                "--ignore-scripts",
                "--engine-strict",
                "--no-audit",
                "--no-fund",
                "--no-update-notifier",
                "--loglevel=error",
                *options,
            ]
            if subprocess.run(command, cwd=folder, check=False).returncode:
                sys.exit(
                    "npm could not fetch the libraries of the web pages; "
                    "-DPRESENCED_CONSOLE=OFF builds without them"
                )
            stamp.write(wanted)
    return folder / "node_modules"


def bundle(modules: pathlib.Path, folder: pathlib.Path, *arguments: str) -> dict[str, bytes]:
    with tempfile.TemporaryDirectory() as out:
        subprocess.run(
            [
                modules / ".bin/esbuild",
                *arguments,
                "--bundle",
                "--minify",
                "--format=esm",
                "--target=es2022",
                "--charset=utf8",
                "--log-level=warning",
                f"--outdir={out}",
            ],
            cwd=folder,
            env={**os.environ, "NODE_PATH": str(modules)},
            check=True,
        )
        paths = [*sorted(pathlib.Path(out).iterdir()), folder / "index.html", CONSOLE / "icon.svg"]
        return {path.name: path.read_bytes() for path in paths}


def licences(modules: pathlib.Path, names: list[str]) -> bytes:
    parts = []
    for name in names:
        text = next((modules / name).glob("LICENSE*")).read_text("utf-8")
        parts.append(f"{name}\n\n{text}")
    return "\n".join(parts).encode()


def console_files(modules: pathlib.Path) -> dict[str, bytes]:
    files = bundle(modules, CONSOLE, "console=main.tsx")
    files["licenses.txt"] = licences(modules, ["papaparse", "preact", "uplot", "uqr"])
    return files


def chat_build() -> str:
    """Changes with the web client's sources and libraries."""
    shared = [CONSOLE / "package-lock.json", CONSOLE / "core/fold_text.ts"]
    paths = [*shared, *sorted(CHAT.rglob("*.*"))]
    sources = b"".join(path.read_bytes() for path in paths if path.is_file())
    return hashlib.sha256(sources).hexdigest()[:16]


def chat_files(modules: pathlib.Path) -> dict[str, bytes]:
    # The scripts share no chunk, because nodes of two releases may serve one page.
    scripts = ("chat=main.tsx", "call=call/session.ts", "worker=service_worker.ts")
    languages = sorted((CHAT / "languages").glob("*.json"))
    options = (
        "--jsx=automatic",
        "--jsx-import-source=preact",
        f'--define:BUILD="{chat_build()}"',
        f"--define:LANGUAGES={json.dumps([path.stem for path in languages])}",
    )
    files = bundle(modules, CHAT, *scripts, *options)
    # This one takes what it shares from chat.js, and the page refuses it if their builds differ.
    shared = ("--external:*/shared", "--external:preact/jsx-runtime")
    guests = bundle(modules, CHAT, "guests=guest/main.ts", *shared, *options)["guests.js"]
    imports = rb'from"(\.\./shared|preact/jsx-runtime)"'
    files["guests.js"] = re.sub(imports, b'from"./chat.js"', guests)
    files |= {f"language-{path.name}": path.read_bytes() for path in languages}
    files |= {name: (CHAT / name).read_bytes() for name in ("manifest.json", "icon.png")}
    emojis = json.loads((modules / "unicode-emoji-json/data-by-emoji.json").read_bytes())
    names = [
        (emoji, about["name"])
        for emoji, about in emojis.items()
        if float(about["emoji_version"]) <= EMOJI_VERSION_MAX
    ]
    files["emoji.json"] = json.dumps(names, ensure_ascii=False, separators=(",", ":")).encode()
    libraries = "linkify-it lucide-preact preact sdp strophe.js uc.micro unicode-emoji-json"
    files["licenses.txt"] = licences(modules, libraries.split())
    return {f"chat/{name}": data for name, data in files.items()}


def c_table(embed: Embedder, symbol: str, files: dict[str, bytes]) -> str:
    rows = "".join(
        f'{{"/{name.removesuffix("index.html")}", "{TYPES[pathlib.Path(name).suffix]}", '
        f'"W/\\"{hashlib.sha256(data).hexdigest()[:32]}\\"", '
        f"{embed.span(data)}, {embed.span(gzip.compress(data, mtime=0))}}},\n"
        for name, data in files.items()
    )
    return f"const struct static_file {symbol}[] = {{\n{rows}{{0}}}};\n"


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    modules = install(pathlib.Path(sys.argv[2]).resolve(), "--omit=dev") if sys.argv[2:] else None
    output = pathlib.Path(sys.argv[1])
    embed = Embedder(output)
    output.write_text(
        '#include "proto/http/static_file.h"\n'
        + c_table(embed, "console_assets_files", console_files(modules) if modules else {})
        + c_table(embed, "chat_page_files", chat_files(modules) if modules else {})
        + f'const char chat_page_build[] = "{chat_build()}";\n'
    )


if __name__ == "__main__":
    main()
