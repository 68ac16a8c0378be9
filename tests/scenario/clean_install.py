#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""docs/install.md and docs/upgrade.md on clean Debian systems, with the nodes under systemd.

Runs only by name: ./tests/run scenario clean_install[.CASE]. The clone cases build HEAD.
"""
import pathlib
import platform
import shutil
import socket
import ssl
import sys
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from debian_root import DebianRoot, host, mirror
from server import (ADMIN_PORT, DOMAIN, PASSWORD, ROOT, START_LIMIT_S, free_address,
                    make_authority, make_certificate)
from wire import Wire

APT_INSTALL = "apt-get install -y --no-install-recommends"


class Node:
    """An instance of presenced@.service, configured from an installed example."""

    def __init__(self, root, name, example="node"):
        self.root, self.name, self.address = root, name, free_address()
        self.pki = root.path / "root/pki"
        self.unit = f"presenced@{name}"
        self.ctl = f"presencectl --socket /run/presenced/{name}/admin.sock"
        if not self.pki.exists():
            make_authority(self.pki)
        make_certificate(self.pki, name, f"/CN={name}.{DOMAIN}",
                         f"subjectAltName=DNS:{DOMAIN},IP:{self.address}")
        root.run(f"""install -m 644 /root/pki/{name}.pem /etc/presenced/
            install -m 640 -g presenced /root/pki/{name}.key /etc/presenced/
            sed -E 's/\\b[nw]1\\b/{name}/; s/192[.0-9]+/{self.address}/' \
                /usr/share/presenced/examples/{example}.yaml >/etc/presenced/{name}.yaml
            systemctl enable --now {self.unit}""")

    def connect(self, port, limit_s):
        return socket.create_connection((self.address, port), limit_s)

    def show(self, name):
        return self.root.run(f"systemctl show --value -p {name} {self.unit}").strip()

    def wait_status(self, text):
        wait_for(f"status {text!r} of {self.name}", lambda: self.show("StatusText") == text,
                 START_LIMIT_S)

    def insist(self, words):
        """For commands that are refused while a leader is being elected."""
        wait_for(words, lambda: self.root.succeeds(f"{self.ctl} {words}"), START_LIMIT_S)

    def sign_in(self, user):
        self.wait_status(f"serving {DOMAIN}")
        wire = Wire(self)
        wire.login(user)
        wire.bind()
        return wire


def wait_healthy(nodes):
    for node in nodes:
        node.insist("cluster status --consistent")


def form_cluster(root):
    """Two full nodes and a witness, with the users alice and bob."""
    nodes = [Node(root, "n1"), Node(root, "n2"), Node(root, "w1", "witness")]
    first = nodes[0]
    root.run(f"{first.ctl} cluster init --domain {DOMAIN}")
    for node in nodes[1:]:
        root.run(f"{first.ctl} node token | {node.ctl} node join {first.address} --token -")
    for user in ("alice", "bob"):
        root.run(f"{first.ctl} user add {user} --password-stdin", PASSWORD.format(user))
    wait_healthy(nodes)
    return nodes


def send_to_bob(node, text):
    alice = node.sign_in("alice")
    alice.enable(is_resumable=False)
    alice.message(f"bob@{DOMAIN}", text)
    alice.send("<r xmlns='urn:xmpp:sm:3'/>")
    alice.until(lambda element: element.tag == "{urn:xmpp:sm:3}a" and element.get("h") == "1")
    alice.socket.close()


def bob_receives(node, text):
    bob = node.sign_in("bob")
    bob.send("<presence/>")
    bob.until(lambda element: element.findtext("{jabber:client}body") == text)
    bob.send("</stream:stream>")
    bob.socket.close()


def check_service(nodes):
    """A message crosses the cluster, and the console is in the program."""
    send_to_bob(nodes[0], "installed")
    bob_receives(nodes[1], "installed")
    context = ssl.create_default_context(cafile=nodes[0].pki / "ca.pem")
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                         urllib.request.HTTPSHandler(context=context))
    with opener.open(f"https://{nodes[0].address}:{ADMIN_PORT}/console.js", timeout=60) as script:
        expect("javascript" in script.headers["Content-Type"], script.headers)


def check_unit(root, nodes):
    first = nodes[0]
    stats = root.run(f"cat /proc/{first.show('MainPID')}/task/*/stat").splitlines()
    nice_values = {line.rpartition(")")[2].split()[16] for line in stats}
    expect(len(nice_values) > 1, "no thread could lower its priority:", nice_values)
    root.run(f"systemctl reload {first.unit}; systemctl kill --signal=KILL {first.unit}")
    wait_for("restart", lambda: first.show("NRestarts") == "1", START_LIMIT_S)
    wait_healthy(nodes)

    root.run("echo 'name: [' >/etc/presenced/bad.yaml")
    expect(not root.succeeds("systemctl start presenced@bad"), "a bad node file was accepted")
    state = root.run("systemctl show -p ActiveState,NRestarts,ExecMainStatus presenced@bad").split()
    expect(set(state) == {"ActiveState=failed", "NRestarts=0", "ExecMainStatus=2"}, state)

    root.run(f"systemctl stop 'presenced@*'; systemctl start {first.unit}")
    first.wait_status("waiting for a quorum")
    root.run("systemctl start " + " ".join(node.unit for node in nodes))
    wait_healthy(nodes)


def check_upgrade(root, nodes):
    send_to_bob(nodes[0], "before the upgrade")
    pids = [node.show("MainPID") for node in nodes]
    said = root.run(f"{APT_INSTALL} /root/new.deb")
    expect("until you restart them" in said, said)
    expect([node.show("MainPID") for node in nodes] == pids, "the upgrade restarted a node")
    for node in nodes:
        root.run(f"systemctl restart {node.unit}")
        wait_healthy(nodes)
    bob_receives(nodes[1], "before the upgrade")


def check_removal(root, nodes):
    send_to_bob(nodes[0], "before the removal")
    root.run("apt-get remove -y presenced; test ! -e /usr/bin/presenced")
    expect([node.show("MainPID") for node in nodes] == ["0"] * 3, "a node still runs")
    said = root.run("apt-get purge -y presenced")
    expect("purge keeps /var/lib/presenced" in said and "purge keeps /etc/presenced" in said, said)
    expect(not root.run("find /etc/systemd -name 'presenced*'"), "a unit is still enabled")
    root.run(f"{APT_INSTALL} /root/new.deb; systemctl start " + " ".join(n.unit for n in nodes))
    wait_healthy(nodes)
    bob_receives(nodes[1], "before the removal")


@case
def package():
    with DebianRoot(platform.freedesktop_os_release()["VERSION_CODENAME"]) as root:
        for name, version in (("old", ["0.0.1"]), ("new", [])):
            host(ROOT / "deploy/debian/build", *version)
            shutil.copy(ROOT / "build/deb/presenced.deb", root.path / f"root/{name}.deb")
        root.run("apt-get update")
        if root.release == "bookworm":
            expect(not root.succeeds(f"{APT_INSTALL} /root/old.deb"), "installed without libraft")
            root.run(f"""echo 'deb {mirror("Debian")} bookworm-backports main' \
                    >/etc/apt/sources.list.d/backports.list
                apt-get update
                {APT_INSTALL} -t bookworm-backports libraft0""")
        root.run(f"{APT_INSTALL} /root/old.deb")
        nodes = form_cluster(root)
        check_service(nodes)
        check_unit(root, nodes)
        check_upgrade(root, nodes)
        check_removal(root, nodes)


def install_clone(root):
    host("git", "init", "--bare", "--initial-branch=main", root.path / "srv/presenced.git")
    host("git", "-C", ROOT, "push", root.path / "srv/presenced.git", "HEAD:refs/heads/main")
    root.run(f"apt-get update; {APT_INSTALL} git")
    root.use_ccache()
    said = root.run("""git clone file:///srv/presenced.git /root/presenced
        cd /root/presenced
        ./deploy/packages build
        cmake --preset release
        cmake --build --preset release
        cmake --install build/release
        systemd-sysusers && systemd-tmpfiles --create presenced.conf
        mv /root/presenced /root/moved""")
    check_service(form_cluster(root))
    warnings = [line for line in said.splitlines() if "warning:" in line and "[-W" in line]
    expect(not warnings, *warnings)


@case
def clone_on_debian_12():
    with DebianRoot("bookworm") as root:
        install_clone(root)


@case
def clone_and_package_on_debian_13():
    with DebianRoot("trixie") as root:
        install_clone(root)
        root.run(f"""mv /root/moved /root/presenced
            cd /root/presenced
            ./deploy/debian/build
            {APT_INSTALL} ./build/deb/presenced_*.deb
            ./deploy/packages --list test | xargs apt-get install --simulate""")


if __name__ == "__main__":
    sys.exit(cases.main())
