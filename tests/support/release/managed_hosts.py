# SPDX-License-Identifier: Apache-2.0
"""Clean Debian systems under systemd, each with sshd on a loopback address of its own, and the
Ansible inventory that reaches them as a user with sudo."""
import contextlib
import functools
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from cases import Skip, at_end, expect, wait_for
from release.debian_root import BOOT_LIMIT_S, COMMAND_LIMIT_S, DebianRoot, bootstrap, host
from server import DOMAIN, PASSWORD, ROOT, free_address, make_authority, make_certificate

SSH_PORT = 2222
PREPARE = """printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
apt-get update
apt-get install -y --no-install-recommends openssh-server python3 python3-apt sudo dbus
apt-get clean
rm /usr/sbin/policy-rc.d
useradd --create-home --password '*' deployer
echo 'deployer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/deployer
"""


@functools.cache
def template(release):
    """A system as a provider installs it. Each host begins as a copy."""
    folder = Path(tempfile.mkdtemp(prefix="presenced-template-", dir="/var/tmp"))
    at_end.append(lambda: shutil.rmtree(folder))
    bootstrap(release, folder / "root")
    host("chroot", folder / "root", "sh", "-ec", PREPARE,
         env={"PATH": "/usr/sbin:/usr/bin", "DEBIAN_FRONTEND": "noninteractive"})
    return folder / "root"


class ManagedHost(DebianRoot):
    """Also a node, for wire.py and chatters.py."""

    def __init__(self, site, name, release):
        super().__init__(release)
        self.site, self.name, self.pki = site, name, site.folder
        self.host, self.address = f"{name}.dc.{DOMAIN}", free_address()
        make_certificate(self.pki, name, f"/CN={name}",
                         f"subjectAltName=DNS:{DOMAIN},DNS:upload.{DOMAIN},DNS:{self.host}")

    def __enter__(self):
        try:
            host("cp", "-a", template(self.release), self.path)
            (self.path / "etc/hosts").write_text("127.0.0.1 localhost\n" + "".join(
                f"{one.address} {one.host}\n" for one in self.site.hosts))
            (self.path / "etc/ssh/sshd_config.d/test.conf").write_text(
                f"ListenAddress {self.address}:{SSH_PORT}\nAuthorizedKeysFile /etc/ssh/id.pub\n")
            shutil.copy(self.site.folder / "id.pub", self.path / "etc/ssh")
            self.boot()
            wait_for("sshd", lambda: self.succeeds("systemctl is-active ssh"), BOOT_LIMIT_S)
        except BaseException:
            self.__exit__()
            raise
        return self

    def connect(self, port, limit_s):
        return socket.create_connection((self.address, port), limit_s)

    def status(self):
        """Its own row of `cluster status`."""
        # A degraded cluster gives its status with another exit code; no status fails below.
        said = self.run("presencectl cluster status -o json 2>/dev/null || true")
        return next(row for row in json.loads(said)["nodes"] if row["name"] == self.name)

    def pid(self):
        return int(self.run(f"systemctl show --value -p MainPID presenced@{self.name}"))

    def add_users(self, *names):
        for name in names:
            self.run(f"presencectl user add {name} --password-stdin", PASSWORD.format(name))


class Site(contextlib.ExitStack):
    """releases: the Debian release of each host, by its name."""

    def __init__(self, **releases):
        super().__init__()
        if not shutil.which("ansible-playbook"):
            raise Skip("./deploy/packages containers")
        self.releases, self.hosts, self.host_variables = releases, [], {}

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
            make_authority(self.folder)
            host("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.folder / "id")
            self.hosts = [ManagedHost(self, *pair) for pair in self.releases.items()]
            for one in self.hosts:
                stack.enter_context(one)
            self.push(stack.pop_all())
        return self

    def play(self, variables, *options, must_fail=False, playbook=ROOT / "deploy/ansible/site.yml"):
        """Runs the playbook. The result's `changed` has the count of each host that it reached."""
        (self.folder / "inventory.json").write_text(json.dumps({"presenced": {
            "hosts": {one.host: {"ansible_host": one.address,
                                 **self.host_variables.get(one.name, {})}
                      for one in self.hosts},
            "vars": {"ansible_port": SSH_PORT, "ansible_user": "deployer",
                     "ansible_ssh_private_key_file": f"{self.folder}/id", **variables}}}))
        done = subprocess.run(
            ["ansible-playbook", "--inventory", self.folder / "inventory.json", *options, playbook],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            timeout=COMMAND_LIMIT_S, check=False, env=os.environ | {
                "LC_ALL": "C.UTF-8", "ANSIBLE_HOME": f"{self.folder}/ansible",
                "ANSIBLE_ROLES_PATH": f"{ROOT}/deploy/ansible/roles", "ANSIBLE_PIPELINING": "true",
                "ANSIBLE_SSH_ARGS": "-F none -o ControlMaster=auto -o ControlPersist=60s -o "
                                    f"UserKnownHostsFile={self.folder}/known_hosts -o "
                                    "StrictHostKeyChecking=accept-new"})
        expect(must_fail == (done.returncode != 0), "ansible-playbook ended with", done.returncode,
               done.stdout[-5000:])
        done.changed = {name: int(count) for name, count in re.findall(
            r"(?m)^(\w+)\.dc\S+ +: ok=\d+ +changed=(\d+)", done.stdout)}
        return done
