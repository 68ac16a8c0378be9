# SPDX-License-Identifier: Apache-2.0
"""Runs xmpp_load, the generator, against a server under test and reads what it tells."""
import json
import subprocess

from accounts import DOMAIN, PASSWORD, keys_file
from figures import FAULTS
from machine import LOAD_CORE, Failed, Steal, pinned
from under_test import PORT

GRACE_S = 20  # beyond its own limit
LOST = 1  # its exit code: it ran, and something was lost, doubled, reordered or failed
GROUPS = set()  # the TLS groups that were negotiated in this process's runs


class Load:
    """The generator with all that is the same in every call. Keys of SCRAM are in a file per
    kind of account, so that no measured sign-in waits for the client to derive them."""

    tls_group = "X25519"

    def __init__(self, place, cores=(LOAD_CORE,)):
        self.place, self.cores = place, cores
        self.running = set()
        self.program = place.build / "xmpp_load"
        (place.folder / "peers.keys").write_text(keys_file(place.users))

    def command(self, server, scenario, options, limit_s):
        keys = "presenced" if server.kind == "presenced" else "peers"
        common = {"address": server.address, "port": PORT, "tls": "starttls",
                  "ca": self.place.ca, "domain": DOMAIN, "password": PASSWORD,
                  "keys": self.place.folder / f"{keys}.keys", "limit": limit_s,
                  "tls-group": self.tls_group,
                  "watch": ",".join(map(str, server.pids()))}
        words = [str(w) for key, value in {**common, **options}.items()
                 for w in (f"--{key.replace('_', '-')}", value)]
        return [str(self.program), scenario, *words]

    def run(self, server, scenario, options, limit_s=120):
        """One measurement; returns its figures. Losses are figures too (`code` 1)."""
        command = self.command(server, scenario, options, limit_s)
        steal = Steal()
        process = subprocess.Popen(pinned(command, self.cores), stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.running.add(process)
        try:
            out, err = process.communicate(timeout=limit_s + GRACE_S)
        except subprocess.TimeoutExpired:
            raise Failed(f"{scenario}: no end after {limit_s} s") from None
        finally:
            if process.poll() is None:
                process.kill()
                process.wait()
            self.running.discard(process)
        return {**read(scenario, process.returncode, out, err), "steal_percent": steal.percent()}

    def stop(self):
        """Ends the runs that other threads are waiting for."""
        for process in list(self.running):
            process.kill()


def read(scenario, code, out, err):
    trouble = " | ".join(err.strip().splitlines()[-3:])[-400:]
    try:
        figures = json.loads(out)
    except ValueError:
        why = f"xmpp_load ended with {code}: {out[-200:]} {trouble}"
        raise Failed(f"{scenario}: {why}") from None
    faults = ", ".join(f"{figures[key]} {key}" for key in FAULTS if figures.get(key))
    if code not in (0, LOST):
        raise Failed(f"{scenario}: xmpp_load ended with {code}: {trouble}; {faults}")
    if figures.get("tls_group") not in GROUPS | {None}:
        GROUPS.add(figures["tls_group"])
        print(f"# negotiated TLS group: {figures['tls_group']}", flush=True)
    return {**figures, "code": code, "trouble": trouble if code else ""}
