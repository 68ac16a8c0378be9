#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`cmake --install` into a temporary prefix. clean_install.py is the long form."""
import os
import pathlib
import subprocess
import sys
import tempfile

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from server import ROOT

BUILD = pathlib.Path(os.environ.get("PRESENCED_BUILD", ROOT / "build/release"))
FILES = ("lib/sysusers.d/presenced.conf", "lib/tmpfiles.d/presenced.conf",
         "share/man/man1/presencectl.1", "share/man/man5/presenced.yaml.5",
         "share/man/man8/presenced.8", "share/bash-completion/completions/presencectl",
         "share/zsh/vendor-completions/_presencectl",
         "share/fish/vendor_completions.d/presencectl.fish",
         "share/presenced/monitoring/alerts.yaml", "share/presenced/monitoring/dashboard.json",
         "share/presenced/proto/grpc/health/v1/health.proto")


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    expect(done.returncode == 0, *command, done.stdout, done.stderr)
    return done.stdout


@case
def installed_files_work_in_their_prefix():
    with tempfile.TemporaryDirectory() as folder:
        prefix = pathlib.Path(folder)
        run("cmake", "--install", BUILD, "--prefix", prefix)
        for name in FILES:
            expect((prefix / name).read_text(), name, "is empty")
        unit = (prefix / "lib/systemd/system/presenced@.service").read_text()
        expect(f"ExecStart={prefix}/bin/presenced " in unit, unit)
        expect("presencectl" in run(prefix / "bin/presencectl", "--version"), "no version")
        expect((prefix / "libexec/presenced/presenced-saml").exists(), "no presenced-saml")
        examples = list(prefix.glob("share/presenced/examples/*.yaml"))
        expect(examples, "no example node files")
        for example in examples:
            run(prefix / "bin/presenced", "--print-config", example)


@case
def compose_nodes_match_their_node_files():
    folder = ROOT / "deploy/container"
    services = yaml.safe_load((folder / "compose.yaml").read_text())["services"]
    expect(len(services) == 3, services)
    for name, service in services.items():
        expect(any(volume.startswith(f"./{name}.yaml:") for volume in service["volumes"]), service)
        run(BUILD / "presenced", "--print-config", folder / f"{name}.yaml")
        node = yaml.safe_load((folder / f"{name}.yaml").read_text())
        expect(node["addresses"] == [service["networks"]["cluster"]["ipv4_address"]], name)


if __name__ == "__main__":
    sys.exit(cases.main())
