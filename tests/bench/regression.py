# SPDX-License-Identifier: Apache-2.0
"""The previous release as the baseline of a benchmark."""

import argparse
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from release.released import PREVIOUS, released_build

# The highest ratio to the previous release that is not a regression. Two runs of the same code
# differ, so a limit of 1 would fail every other run.
TOLERANCE = 1.2
# A p99 rests on a few samples, so it differs more.
P99_TOLERANCE = 1.5


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--baseline", type=Path, help="an optimized build of the previous release")


def previous_build(arguments: argparse.Namespace) -> Path:
    return Path(arguments.baseline or released_build(PREVIOUS, is_optimized=True))
