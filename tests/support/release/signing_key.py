# SPDX-License-Identifier: Apache-2.0
"""A GnuPG keyring with a new key for release@DOMAIN."""
import contextlib
import subprocess
import tempfile

from server import DOMAIN


@contextlib.contextmanager
def signing_key():
    """Yields the value for GNUPGHOME."""
    with tempfile.TemporaryDirectory() as keyring:
        try:
            subprocess.run(["gpg", "--homedir", keyring, "--batch", "--passphrase", "",
                            "--quick-generate-key", f"release@{DOMAIN}", "ed25519", "sign",
                            "never"], capture_output=True, check=True)
            yield keyring
        finally:
            subprocess.run(["gpgconf", "--homedir", keyring, "--kill", "gpg-agent"], check=True)
