# SPDX-License-Identifier: Apache-2.0
"""The release that a benchmark compares this tree with, and the options that choose it."""

import argparse
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from released import PREVIOUS, RELEASE_0_2_0, released_build

WITH_TARGETS = (PREVIOUS, RELEASE_0_2_0)
# The highest ratio to the previous release that is not a regression. Two runs of the same code
# differ, so a limit of 1 would fail every other run.
TOLERANCE = 1.2


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--release",
        choices=WITH_TARGETS,
        default=PREVIOUS,
        help="to compare with; by default %(default)s",
    )
    parser.add_argument("--baseline", type=Path, help="an optimized build of that release")


def build_of(release: str, arguments: argparse.Namespace) -> Path:
    if arguments.baseline and release == arguments.release:
        return Path(arguments.baseline)
    return Path(released_build(release, is_optimized=True))


def limit(release: str, against_0_2_0: float) -> float:
    """The highest ratio to one of the two releases that have targets."""
    return {PREVIOUS: TOLERANCE, RELEASE_0_2_0: against_0_2_0}[release]
