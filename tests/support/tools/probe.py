# SPDX-License-Identifier: Apache-2.0
"""Whether a server has opened its port."""

import socket


def listens(address: str, port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((address, port)) == 0
