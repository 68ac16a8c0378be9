# SPDX-License-Identifier: Apache-2.0
"""The part of deploy/conda that calls the conda client, with the same arguments."""

import argparse
import asyncio
import os
import shutil
import sys
from pathlib import Path

import rattler

CHANNEL = os.environ.get("PRESENCED_CONDA_FORGE") or "conda-forge"


async def install(folder: Path, specs: list[str], has_dependencies: bool) -> None:
    wanted = [rattler.MatchSpec(spec) for spec in specs]
    machine = rattler.VirtualPackage.detect()
    records = await rattler.solve([CHANNEL], wanted, virtual_packages=machine)
    if not has_dependencies:
        records = [record for record in records if any(spec.matches(record) for spec in wanted)]
    # Installed files contain their folder's path, so a moved folder cannot be updated.
    if (folder / "conda-meta").exists():
        shutil.rmtree(folder)
    await rattler.install(records, folder, show_progress=False)


def main() -> int:
    parser = argparse.ArgumentParser("deploy/conda")
    parser.add_argument("--no-deps", action="store_true")
    parser.add_argument("folder", type=Path)
    parser.add_argument("specs", nargs="+")
    options = parser.parse_args()
    try:
        asyncio.run(install(options.folder, options.specs, not options.no_deps))
    except Exception as error:  # the client's errors have no common base
        print(f"conda: cannot install {' '.join(options.specs)} from {CHANNEL}: {error}",
              file=sys.stderr, flush=True)
        return 1
    return 0


if __name__ == "__main__":
    os._exit(main())  # the client's threads can abort a normal exit
