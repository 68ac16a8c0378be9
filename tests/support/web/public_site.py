# SPDX-License-Identifier: Apache-2.0
"""A central and a telephony cluster with public URLs, behind both variants of
deploy/examples/haproxy-public-url.cfg or behind nginx-public-url.conf, with only their example
values replaced."""

import contextlib
import re

from cases import wait_for
from login import tokens
from server import DOMAIN, Cluster, free_address, make_certificate
from telephony.provisioning import Telephony, add_app_user, login_of
from tools.haproxy import Haproxy, make_bundle, write_example
from tools.nginx import Nginx, private_paths

CHAT, LOGIN = f"chat.{DOMAIN}", f"login.{DOMAIN}"
NAMES = f"DNS:{DOMAIN},DNS:{CHAT},DNS:{LOGIN}"
TRUST = {
    "passthrough": ("--proxy-protocol", "all", "--forwarded-for", "no", "--forwarded", "no"),
    "termination": ("--proxy-protocol", "xmpp", "--forwarded-for", "yes", "--forwarded", "no"),
    "nginx": ("--forwarded", "no"),  # its file has the commands
}


class PublicSite(contextlib.ExitStack):
    """n1 and n2 are behind the load balancer, and a witness keeps their quorum if asked for.
    In a network the port is 443. On loopback it is one that needs no privilege."""

    def __init__(self, network=None, has_witness=False, extra=""):
        super().__init__()
        self.network, self.port = network, 443 if network else 4443
        self.chat, self.login = (
            f"https://{host}{'' if network else f':{self.port}'}" for host in (CHAT, LOGIN)
        )
        extra += f"listeners:\n  public_web: {{enabled: true, port: {self.port}}}\n"
        self.central = self.enter_context(contextlib.closing(Cluster(0, network=network)))
        self.n1, self.n2 = (self.central.fresh(extra=extra) for _ in range(2))
        self.pki = self.n1.pki
        self.t1 = Telephony(pki=self.pki, network=network, extra=extra)
        self.callback(self.t1.close)
        for node in (self.n1, self.n2, self.t1):
            names = f"subjectAltName={NAMES},IP:{node.address}"
            make_certificate(self.pki, node.name, f"/CN={node.name}", names)
        self.n1.start()
        self.n2.join(self.n1)
        self.t1.start()
        if has_witness:
            self.central.add(role="witness")
        self.source = network.join("balancer") if network else free_address()
        self.balancer = None
        self.configure()

    def configure(self):
        for node, url in ((self.n1, self.chat), (self.t1, self.login)):
            node.add_users("alice", "bob")
            node.ctl("setting", "set", "web.public_url", url)
            tokens.enable(node)
        self.t1.ctl("ucservice", "add", "n1", "--host", self.n1.address)
        self.t1.ctl("profile", "add", "central", "--im-primary", "n1", "--default")
        add_app_user(self.t1, "axl", "axl")

    def add_telephony(self):
        access = ("--axl-user", "axl", "--axl-password-stdin")
        where = ("--address", self.t1.address, "--ca-certificate", self.pki / "ca.pem")
        self.n1.ctl("telephony", "add", "t1", *where, *access, stdin=login_of("axl")[1])
        self.settle()

    def settle(self):
        self.n2.insist("edge", "show", "--consistent")

    def balance(self, variant, *options):
        """Starts the variant at self.address, and has the clusters trust it."""
        if self.balancer:
            self.balancer.close()
        else:
            self.callback(lambda: self.balancer.close())
        for node in (self.n1, self.t1):
            node.ctl("edge", "update", "--load-balancer", self.source, *TRUST[variant], *options)
        self.settle()
        self.address, unused = self.source, free_address()
        is_passthrough = variant == "passthrough"
        values = {
            "203.0.113.10": self.address if is_passthrough else unused,
            "203.0.113.20": unused if is_passthrough else self.address,
            "192.0.2.5": self.source,
            "192.0.2.11": self.n1.address,
            "192.0.2.12": self.n2.address,
            "192.0.2.21": self.t1.address,
            "192.0.2.23": unused,  # a node that is down
            ":443": f":{self.port}",
            "login.example.com": LOGIN,
            "/etc/haproxy/public.pem": make_bundle(self.pki, "public", NAMES),
            "/etc/haproxy/inside-ca.pem": self.pki / "ca.pem",
            **{f"{name}.dc.example.com": DOMAIN for name in ("im1", "im2", "t1", "t1b")},
        }
        if variant == "nginx":
            self.start_nginx(values)
            return
        config = write_example("haproxy-public-url.cfg", values, self.n1.folder)
        self.balancer = Haproxy(config, self.address, self.port, self.network)
        self.mode = "tcp" if is_passthrough else "http"
        self.wait_until_down(f"telephony_{self.mode}/t1b")

    def start_nginx(self, values: dict[str, object]) -> None:
        files = {"/etc/nginx/public": self.pki / "public", "/etc/nginx/inside-ca": self.pki / "ca"}
        values = values | files | private_paths(self.n1.folder) | {"chat.example.com": CHAT}
        config = write_example("nginx-public-url.conf", values, self.n1.folder)
        for command in re.findall(r"presencectl (.*)", config.read_text()):
            for node in (self.n1, self.t1):
                node.ctl(*command.split())
        self.settle()
        self.balancer, self.mode = Nginx(config, self.address, self.port, self.network), None

    def wait_until_down(self, server):
        wait_for(server, lambda: f"{server} is DOWN" in self.balancer.log.read_text(), 60)
