# SPDX-License-Identifier: Apache-2.0
"""A private nginx, on a loopback address or in a namespace of network.py."""

from pathlib import Path

from tools.haproxy import Haproxy


def private_paths(folder: Path) -> dict[str, str]:
    """Replacements that keep the files of an nginx.conf in a folder."""
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    return {
        "/run/nginx.pid": f"{folder}/nginx.pid",
        "http {": "http {" + "".join(f"{kind}_temp_path {folder}/nginx;" for kind in kinds),
    }


class Nginx(Haproxy):
    command = ("nginx", "-e", "stderr", "-g", "daemon off;", "-c")
