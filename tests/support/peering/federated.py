# SPDX-License-Identifier: Apache-2.0
"""Servers of different domains that share a CA and a private DNS server."""

import base64
import hashlib
import shutil
import ssl
import subprocess
from pathlib import Path

from cases import Skip, expect, wait_for
from peering.other_servers import OtherServer
from server import DOMAIN, PASSWORD, Cluster, Server, make_certificate
from telephony.provisioning import ctl_json
from tools.dnsmasq import PORT, Dnsmasq
from wire import CLIENT, SASL, Wire

LIMIT_S = 60


def certify(pki, name, *domains, address=None):
    names = ",".join(f"DNS:{d},DNS:conference.{d}" for d in domains)
    names += f",IP:{address}" if address else ""
    make_certificate(pki, name, f"/CN={name}", f"subjectAltName={names}")


class Presenced(Server):
    def __init__(self, domain=DOMAIN, **options):
        self.domain = domain
        super().__init__(**options)
        certify(self.pki, self.name, domain, address=self.address)

    def write_config(self, extra=""):
        super().write_config(extra)
        text = self.config.read_text()
        self.config.write_text(text.replace(f"domain: {DOMAIN}", f"domain: {self.domain}"))

    def form(self):
        super().form(self.domain)

    def set(self, name, value):
        self.insist("setting", "set", name, value)

    def federate(self, dns):
        self.set("dns.servers", dns.server)
        self.set("federation.ca_file", self.pki / "ca.pem")
        self.set("federation.enabled", "true")
        self.wait_ports()

    def accepts_servers(self):
        try:
            for port in (5269, 5270):
                self.connect(port, 5).close()
        except OSError:
            return False
        return True

    def wait_ports(self):
        wait_for("open federation ports", self.accepts_servers, LIMIT_S)

    def streams(self):
        """{(remote, local): row of `federation list`}"""
        rows = ctl_json(self, "federation", "list").get("streams", [])
        return {(row["remoteDomain"], row["localDomain"]): row for row in rows}

    def wait_stream(self, remote, state):
        def found():
            row = self.streams().get((remote, self.domain), {})
            return row.get("state") == state and row

        return wait_for(f"stream to {remote} that is {state}", found, LIMIT_S)

    def wait_drained(self):
        wait_for(
            "empty queue",
            lambda: not int(ctl_json(self, "federation", "list").get("queueDepth", 0)),
            LIMIT_S,
        )


class Neighbour(OtherServer):
    """Without is_trusted its certificate comes from a CA of its own."""

    def __init__(self, domain, pki, is_trusted=True):
        super().__init__()
        self.domain, self.authority = domain, pki / "ca.pem"
        self.pki = pki if is_trusted else self.pki
        certify(self.pki, domain, domain)
        self.certificate, self.key = self.pki / f"{domain}.pem", self.pki / f"{domain}.key"


class Prosody(Neighbour):
    def start(self, dns_server, names, requires_certificates=True, modules=()):
        if not shutil.which("prosody"):
            raise Skip("./deploy/packages migration")
        config = self.folder / "prosody.cfg.lua"
        (self.folder / "data").mkdir()
        config.write_text(f"""pidfile = "{self.folder}/prosody.pid"
data_path = "{self.folder}/data"
run_as_root = true
log = {{ info = "*console" }}
interfaces = {{ "{self.address}" }}
s2s_direct_tls_ports = {{ 5270 }}
certificates = "{self.folder}"
ssl = {{ certificate = "{self.certificate}"; key = "{self.key}"; cafile = "{self.authority}" }}
s2s_secure_auth = {str(requires_certificates).lower()}
unbound = {{ resolvconf = false; hoststxt = false; forward = "{dns_server.replace(":", "@")}";
    options = {{ ["do-not-query-localhost:"] = "no"; ["local-zone:"] = "test. transparent" }} }}
authentication = "internal_hashed"
modules_enabled = {{ "disco", "roster", "saslauth", "tls", "dialback", "ping", "pep",
    "vcard_legacy", {", ".join(map(repr, modules))} }}
consider_bosh_secure = true
consider_websocket_secure = true
VirtualHost "{self.domain}"
Component "conference.{self.domain}" "muc"
    muc_room_locking = false
""")
        for name in names:
            command = ["prosodyctl", "--config", config, "register", name, self.domain]
            subprocess.run([*command, PASSWORD.format(name)], check=True, capture_output=True)
        self.spawn(["prosody", "--config", config, "-F"])
        self.wait("Prosody", self.listens)


class Ejabberd(Neighbour):
    MODULES = """mod_caps: {}, mod_disco: {}, mod_offline: {}, mod_ping: {}, mod_roster: {},
  mod_muc: {access_create: all}, mod_pubsub: {plugins: [flat, pep]}, mod_s2s_dialback: {},
  mod_vcard: {}"""

    def start(self, dns_server, names, extra="", modules=MODULES):
        libraries = sorted(Path("/usr/lib").glob("*/ejabberd-*/ebin"))
        if not libraries:
            raise Skip("./deploy/packages migration")
        nameserver = dns_server.partition(":")[0].replace(".", ",")
        (self.folder / "inetrc").write_text(
            '{resolv_conf,""}.\n{hosts_file,""}.\n{lookup,[dns]}.\n'
            f"{{nameserver,{{{nameserver}}},{PORT}}}.\n"
        )
        (self.folder / "ejabberd.yml").write_text(f"""hosts: [{self.domain}]
loglevel: warning
certfiles: ["{self.certificate}", "{self.key}"]
ca_file: "{self.authority}"
acme: {{auto: false}}
s2s_use_starttls: required
listen:
  - {{port: 5222, ip: "{self.address}", module: ejabberd_c2s, starttls: true, backlog: 1024}}
  - {{port: 5269, ip: "{self.address}", module: ejabberd_s2s_in}}
modules: {{{modules}}}
{extra}""")
        script = "".join(
            f'ok=ejabberd_auth:try_register(<<"{name}">>,<<"{self.domain}">>,<<"{password}">>),'
            for name, password in names.items()
        )
        self.spawn(
            ["erl", "-noinput", "+sbwt", "none", "+sbwtdcpu", "none", "+sbwtdio", "none"]
            + ["-mnesia", "dir", f'"{self.folder}/mnesia"', "-s", "ejabberd"]
            + ["-eval", script + 'file:write_file("ready","").'],
            {
                "EJABBERD_CONFIG_PATH": f"{self.folder}/ejabberd.yml",
                "EJABBERD_LOG_PATH": f"{self.folder}/ejabberd.log",
                "ERL_CRASH_DUMP_SECONDS": "0",
                "ERL_INETRC": f"{self.folder}/inetrc",
                "ERL_LIBS": str(libraries[-1].parents[1]),
                "HOME": str(self.folder),
            },
        )
        self.wait("ejabberd", lambda: (self.folder / "ready").exists() and self.listens())


def records(server, is_direct=False, priority=10, for_ejabberd=False):
    """The zone lines of a server and of its rooms.

    ejabberd asks the system's resolver for an SRV target, so it is given an address there."""
    host = f"s{server.address.replace('.', '-')}.{server.domain}."
    target = server.address if for_ejabberd else host
    service, port = ("_xmpps-server", 5270) if is_direct else ("_xmpp-server", 5269)
    return [f"{host} 60 IN A {server.address}"] + [
        f"{service}._tcp.{domain}. 60 IN SRV {priority} 10 {port} {target}"
        for domain in (server.domain, f"conference.{server.domain}")
    ]


def dns_of(stack, *zones):
    return stack.enter_context(Dnsmasq([line for zone in zones for line in zone]))


class CallingServer(Wire):
    """A server that connects to ours, with the certificate NAME of a CA's folder."""

    ports = (5269, 5270)

    def __init__(self, server, pki, name, sender, is_direct=True):
        self.certificate = pki and (pki / f"{name}.pem", pki / f"{name}.key")
        self.sender = sender
        super().__init__(server, is_direct)
        self.open()

    def wrap(self, alpn="xmpp-server"):
        context = ssl.create_default_context(cafile=str(self.server.pki / "ca.pem"))
        context.set_alpn_protocols([alpn])
        if self.certificate:
            context.load_cert_chain(*self.certificate)
        self.socket = context.wrap_socket(self.socket, server_hostname=self.domain)

    def open(self, to=DOMAIN):
        self.new_parser()
        self.send(
            f"<stream:stream xmlns='jabber:server' xmlns:db='jabber:server:dialback' to='{to}' "
            f"xmlns:stream='http://etherx.jabber.org/streams' from='{self.sender}' version='1.0'>"
        )
        expect(self.event()[0] == "open")

    def authenticate(self, identity):
        self.features()
        text = base64.b64encode(identity.encode()).decode()
        self.send(f"<auth xmlns='{SASL[1:-1]}' mechanism='EXTERNAL'>{text}</auth>")
        if self.next().tag != SASL + "success":
            return False
        self.open()
        self.features()
        return True


class Client(Wire):
    """until() keeps what it passes over, because two servers send on separate streams."""

    def __init__(self, server, name, resource="desk", features=()):
        super().__init__(server, domain=server.domain, limit_s=LIMIT_S)
        self.passed, self.wanted = [], features
        self.login(name)
        self.bare = self.bind(resource).partition("/")[0]
        self.ask("<query xmlns='jabber:iq:roster'/>")
        self.send(f"<presence>{self.caps()}</presence>")
        self.until(lambda e: e.tag == CLIENT + "presence" and e.get("from") == self.jid)

    def caps(self):
        text = "client/pc//<" + "".join(f"{name}<" for name in sorted(self.wanted))
        ver = base64.b64encode(hashlib.sha1(text.encode()).digest()).decode()
        return f"<c xmlns='http://jabber.org/protocol/caps' hash='sha-1' node='a:b' ver='{ver}'/>"

    def answer(self, element):
        info = "http://jabber.org/protocol/disco#info"
        query = element.find(f"{{{info}}}query")
        if element.get("type") != "get" or query is None:
            return
        node = f" node='{query.get('node')}'" if query.get("node") else ""
        to = f" to='{element.get('from')}'" if element.get("from") else ""
        features = "".join(f"<feature var='{name}'/>" for name in self.wanted)
        self.send(
            f"<iq type='result' id='{element.get('id')}'{to}><query xmlns='{info}'{node}>"
            f"<identity category='client' type='pc'/>{features}</query></iq>"
        )

    def until(self, test, limit_s=LIMIT_S):
        for element in self.passed:
            if test(element):
                self.passed.remove(element)
                return element
        while True:
            element = self.next(max(limit_s, LIMIT_S))
            self.answer(element)
            if test(element):
                return element
            self.passed.append(element)

    def expect_body(self, sender, text):
        message = self.wait_message(text)
        expect(message.get("from") == sender, message.attrib)
        return message


class FederatedCluster(Cluster):
    """Its certificates also name the room service."""

    def fresh(self, name: str | None = None, **options: object) -> Server:
        pki = self.nodes[0].pki if self.nodes else None
        self.nodes.append(Presenced(name=name or f"n{len(self.nodes) + 1}", pki=pki, **options))
        return self.nodes[-1]
