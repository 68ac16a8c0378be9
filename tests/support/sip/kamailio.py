# SPDX-License-Identifier: Apache-2.0
"""Debian's Kamailio on a loopback address of its own, with the caller's configuration."""

import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile

from cases import expect, wait_for
from server import free_address

PORT = 5060
HEAD = """#!KAMAILIO
debug=0
log_stderror=yes
children={children}
tcp_children=2
disable_sctp=yes
auto_aliases=no
dns=no
rev_dns=no
use_dns_cache=no
maxbuffer=4194304
listen=udp:{address}:{port}
listen=tcp:{address}:{port}
"""
MODULES = ("tm", "sl", "rr", "pv", "maxfwd", "sanity", "textops", "siputils")


class Kamailio:
    def __init__(self, script, modules=(), children=2, memory_mb=64):
        """script: module parameters and routes. Requests for us get their answer before it."""
        self.address = free_address()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="kamailio-"))
        self.log = self.folder / "log"
        config = self.folder / "kamailio.cfg"
        config.write_text(
            HEAD.format(children=children, address=self.address, port=PORT)
            + "".join(f'loadmodule "{name}.so"\n' for name in (*MODULES, *modules))
            + script
        )
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                [
                    "/usr/sbin/kamailio",
                    "-f",
                    config,
                    "-DD",
                    "-E",
                    "-m",
                    str(memory_mb),
                    "-M",
                    "32",
                    "-Y",
                    self.folder,
                    "-w",
                    self.folder,
                ],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        try:
            wait_for("answer from Kamailio", self.answers, 60)
        except BaseException:
            self.close()
            raise

    def answers(self):
        """Every configuration here refuses Max-Forwards: 0 itself."""
        expect(self.process.poll() is None, "Kamailio ended:", self.log.read_text()[-2000:])
        with socket.socket(type=socket.SOCK_DGRAM) as probe:
            probe.settimeout(0.1)
            probe.sendto(
                f"OPTIONS sip:{self.address} SIP/2.0\r\n"
                "Via: SIP/2.0/UDP 127.0.0.1;rport;branch=z9hG4bKprobe\r\nMax-Forwards: 0\r\n"
                "From: <sip:probe@invalid>;tag=1\r\nTo: <sip:probe@invalid>\r\n"
                "Call-ID: probe\r\nCSeq: 1 OPTIONS\r\nContent-Length: 0\r\n\r\n".encode(),
                (self.address, PORT),
            )
            try:
                return probe.recv(2000).startswith(b"SIP/2.0 483")
            except TimeoutError:
                return False

    def close(self):
        try:
            os.killpg(self.process.pid, signal.SIGKILL)  # the session that we started
        except ProcessLookupError:
            pass
        self.process.wait()
        shutil.rmtree(self.folder)


def proxy_to(node):
    """A record-routing edge proxy that adds Path (RFC 3327), in front of a node."""
    return Kamailio(
        f"""
request_route {{
    if (!mf_process_maxfwd_header("10")) {{ sl_send_reply("483", "Too Many Hops"); exit; }}
    if (!loose_route() && src_ip != {node.address}) {{ $du = "sip:{node.address}:{PORT}"; }}
    if (is_method("REGISTER")) {{ add_path(); }} else {{ record_route(); }}
    if (!t_relay()) {{ sl_reply_error(); }}
}}
""",
        modules=("path",),
        children=1,
    )
