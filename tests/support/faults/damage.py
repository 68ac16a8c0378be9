# SPDX-License-Identifier: Apache-2.0
"""Damages a node's state database as a failing disk would. Works on a running node too."""
import os
from pathlib import Path

SECTOR = 4096


def state_directory(data_dir: Path) -> Path:
    """A node that has installed a snapshot uses it in place until its next start."""
    staged = [d for d in data_dir.glob("statedb-[1-9]*") if (d / "CURRENT").exists()]
    return max(staged, key=lambda d: int(d.name.split("-")[1]), default=data_dir / "statedb")


def largest_table(data_dir: Path) -> Path | None:
    """None if all rows are still in the write-ahead log; a restart or a backup writes tables."""
    tables = state_directory(data_dir).glob("*.sst")
    return max(tables, key=lambda f: f.stat().st_size, default=None)


def flip_bit(path: Path, place: float = 0.5) -> None:
    """place: from 0 to 1, in the file."""
    with path.open("r+b") as file:
        offset = int((path.stat().st_size - 1) * place)
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 4]), offset)


def lose_sector(path: Path, place: float = 0.5) -> None:
    """Zeroes the sector at that place."""
    size = path.stat().st_size
    offset = int((size - 1) * place) // SECTOR * SECTOR
    with path.open("r+b") as file:
        os.pwrite(file.fileno(), bytes(min(SECTOR, size - offset)), offset)
