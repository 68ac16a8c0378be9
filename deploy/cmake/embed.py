# SPDX-License-Identifier: Apache-2.0
"""Puts bytes into a generated C file by #embed."""

import hashlib
import shutil
from pathlib import Path


class Embedder:
    """Keeps the bytes in a folder beside the C file."""

    def __init__(self, source: Path) -> None:
        self.folder = source.resolve().with_suffix(".embedded")
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir()

    def span(self, data: bytes) -> str:
        """An initializer of struct span. A NUL follows the bytes."""
        # ccache does not read an embedded file, so its name must change with its content.
        path = self.folder / hashlib.sha256(data).hexdigest()
        path.write_bytes(data)
        array = f'(const unsigned char[]){{\n#embed "{path}" suffix(,)\n0}}'
        return f"{{(const char *){array}, {len(data)}}}"
