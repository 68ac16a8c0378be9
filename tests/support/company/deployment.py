# SPDX-License-Identifier: Apache-2.0
"""The manual's example deployment, installed by running the commands that its pages print.

    with Company("witness", "ils") as company:
        heidi = company.client("slixmpp", "heidi")
        company["im1"].kill()

It always has the central pair im1 and im2, and the telephony cluster t1 with erin's phone.
tests/README.md describes the other parts. A process can have one company at a time.
"""

import contextlib
import re
import shutil

from cases import expect, wait_for
from company import company_staff
from company.company_machine import LIMIT_S, NodeMachine
from company.company_site import ADDRESSES, PUBLIC_ADDRESS, Site, a_record
from company.stock_client import StockClient
from peering.federated import Prosody
from server import ROOT
from tools.haproxy import make_bundle
from tools.manual import adapted, blocks, commands, section, yaml_block

PARTS = {"witness", "im3", "ils", "eu", "edge", "balancer", "partner"}
DOMAIN, STAFF_DOMAIN, EU_DOMAIN = "example.com", "corp.example.com", "eu.example.com"
PARTNER_DOMAIN = "partner.example"
ADMIN_PASSWORD = "long enough for an administrator"  # also of bob and the AXL account
INSTALL, GUIDE = "start/install.md#", "deploy/centralized-deployment.md#"
CENTRAL, TELEPHONY = GUIDE + "On the central cluster", GUIDE + "On each telephony cluster"
EXAMPLES = ROOT / "deploy/examples"


def token_in(output):
    return re.search(r"\S{60,}", output)[0]


class Company(contextlib.ExitStack):
    def __init__(self, *parts):
        super().__init__()
        expect(set(parts) <= PARTS, "unknown parts in", parts)
        self.parts = set(parts)
        self.central = ["im1", "im2", "im3"] if "im3" in parts else ["im1", "im2"]
        self.telephony = ["t1", "t2", "t3"] if "ils" in parts else ["t1"]
        self.peers = ["eu1"] if "eu" in parts else []
        self.people = company_staff.staff(self.domains_by_home())
        try:
            self.site = Site(self)
            self.directory = self.site.start_directory(self.people.values())
            self.install()
        except BaseException:
            self.close()
            raise

    def domains_by_home(self):
        return dict.fromkeys(self.telephony, STAFF_DOMAIN) | dict.fromkeys(self.peers, EU_DOMAIN)

    def __getitem__(self, name):
        """A machine. Clients run on "you", or on "outside"."""
        return self.site.machine(name)

    def client(self, library, name, machine="you"):
        """A person's stock client, once it is online."""
        client = self.site.keep(StockClient(library, self[machine], self.people[name]))
        client.wait("online")
        return client

    def follow(self, lines, machine=None, secret=ADMIN_PASSWORD, answer="y"):
        """Runs commands of the manual, those without a prompt on the given machine. Returns the
        last one's output."""
        for name, command in lines:
            output = self[name or machine].run(command, secret, answer=answer)
        return output

    def bring_back(self, name):
        self[name].start()
        self.wait_healthy(name)

    def wait_healthy(self, *names):
        """Ends these nodes' drains and failovers, without the group's delay."""
        def is_healthy():
            for name in names:
                self[name].ctl("node", "fallback", name, may_fail=True)
            waited = self[names[0]].ctl("cluster", "wait", "--timeout", 2, may_fail=True)
            return waited.returncode == 0

        wait_for(f"healthy cluster at {names}", is_healthy, LIMIT_S)

    def wait_checks(self, name, *families):
        try:
            wait_for("passing checks", lambda: not self[name].problems(*families), LIMIT_S)
        except AssertionError as error:
            error.add_note(f"{name}: {self[name].problems(*families)}")
            raise

    # ---- The steps of the manual

    def install(self):
        self.install_central()
        for name in self.telephony:
            self.install_telephony(name)
        if "witness" in self.parts:
            self.add_witness()
        if "ils" in self.parts:
            self.connect_ils()
        self.follow(commands(GUIDE + "Connect them", 9))
        self.follow(adapted(blocks("deploy/phone-presence.md#Set it up")[0],
                            {"erin": self.people["erin"].user_id}))
        self["t1"].ctl("line", "state", self.people["erin"].user_id, "idle")
        for part, add in (("eu", self.add_peer), ("partner", self.add_partner),
                          ("balancer", self.add_balancer), ("edge", self.add_edge)):
            if part in self.parts:
                add()
        self.site.start_web_server({STAFF_DOMAIN: self.central, EU_DOMAIN: self.peers})
        self.publish_and_check()

    def certify(self, name, *more_names, domain=DOMAIN):
        """Steps 1 and 2 of the installation."""
        machine = self.site.machine(name, NodeMachine)
        names = ",".join(f"DNS:{n}" for n in (domain, f"upload.{domain}", *more_names))
        self.follow(adapted(commands(INSTALL + "2."),
                            {"im1": name, f"DNS:{DOMAIN},DNS:upload.{DOMAIN}": names}))
        self.site.sign(machine.folder / f"{name}.csr")
        (machine.folder / "ldap.secret").write_text(company_staff.SYNC_PASSWORD)
        if "partner" in self.parts:  # federation needs a public CA
            machine.trust(self.site.ca)

    def names_for(self, **names_by_part):
        return [name for part, name in names_by_part.items() if part in self.parts]

    def install_central(self):
        for name in self.central:
            self.certify(name, STAFF_DOMAIN, *self.names_for(
                edge=f"edge.{DOMAIN}", balancer=f"chat.{DOMAIN}", partner=f"conference.{DOMAIN}"))
        self.follow(commands(INSTALL + "3."))
        get_token, *join = commands(INSTALL + "4.")
        for name in self.central[1:]:
            self.follow(adapted(join, {"im2": name}), secret=token_in(self.follow([get_token])))
        self.follow(commands(CENTRAL))
        self.follow(commands("deploy/ldap.md#LDAP"), "im1")

    def install_telephony(self, name):
        self.certify(name, *self.names_for(balancer=f"login.{DOMAIN}"))
        self.follow(adapted(commands(GUIDE + "Before you start") + commands(TELEPHONY),
                            {"t1": name, "Boston": company_staff.OFFICES[name]}))

    def add_witness(self):
        self.site.machines["w1"] = self["t1"].witness("w1")
        get_token, *join = commands(GUIDE + "Add the witness")
        self.follow(join, secret=token_in(self.follow([get_token])))

    def connect_ils(self):
        hub, spoke = blocks("deploy/ils.md#Set up a network")
        self.follow(hub)
        for name in self.telephony[1:]:
            self.follow(adapted(spoke, {"t2": name}))
        self.wait_ils()

    def wait_ils(self):
        others = len(self.telephony) - 1
        for name in self.telephony:
            wait_for(f"the ILS network at {name}", lambda at=self[name]: at.ctl(
                "ils", "status", may_fail=True).stdout.count("Up to Date") == others, LIMIT_S)

    def add_peer(self):
        self.certify("eu1", *self.names_for(partner=f"conference.{EU_DOMAIN}"),
                     domain=EU_DOMAIN)
        self.follow(adapted(
            commands(INSTALL + "3.") + commands(CENTRAL, 2) + commands(CENTRAL, 3)
            + commands("deploy/ldap.md#LDAP"),
            {"im1": "eu1", f"--domain {DOMAIN}": f"--domain {EU_DOMAIN}", "ou=people": "ou=eu",
             STAFF_DOMAIN: EU_DOMAIN}), "eu1")
        get_token, *rest = commands("deploy/peering.md#Connect two clusters")
        self.follow(adapted(rest, {"TOKEN": token_in(self.follow([get_token]))}))
        for name in ("im1", "eu1"):
            self.wait_checks(name, "peers")
        self.site.publish(self.records("eu1"))

    def add_partner(self):
        self.follow(commands("deploy/federation.md#Turn it on", 3))
        self.people["pat"] = company_staff.Person("pat", PARTNER_DOMAIN)
        prosody = self.site.keep(Prosody(PARTNER_DOMAIN, self.site.pki))
        prosody.address = ADDRESSES["partner"]
        self.site.publish(a_record(name, prosody.address)
                          for name in (PARTNER_DOMAIN, f"conference.{PARTNER_DOMAIN}"))
        with self["partner"].entered():
            prosody.start(f"{ADDRESSES['dns']}:53", ["pat"])

    def example(self, file):
        """A shipped HAProxy file, which lists im3 like im2, and each telephony cluster like t1."""
        text = (EXAMPLES / file).read_text()
        text = re.sub(r"(?m)^ *# Cluster t1\..*\n(.+\n)+\n", lambda found: "".join(
            found[0].replace("t1", name).replace(ADDRESSES["t1"], ADDRESSES[name])
            for name in self.telephony), text)
        if "im3" in self.parts:
            of_im2 = r"(?m)^ +(server|acl|use_backend) .*im2.*\n"
            text = re.sub(of_im2, lambda line: line[0] + line[0].replace(
                "im2", "im3").replace(ADDRESSES["im2"], ADDRESSES["im3"]), text)
        return text

    def add_balancer(self):
        """The first variant of the example file, in which TLS ends at the nodes."""
        page = "deploy/load-balancer.md#"
        for name in (*self.central, "t1"):
            file = self[name].path(f"/etc/presenced/{name}.yaml")
            file.write_text(
                file.read_text().replace("listeners:\n", yaml_block(page + "Set-up", 2)))
            self[name].stop()
            self.bring_back(name)
        self.follow(commands(page + "Set-up", 3) + commands(page + "With telephony clusters"))
        config = self.example("haproxy-public-url.cfg").partition("# ---- Variant 2")[0]
        for name in ("im1", "t1"):
            self[name].run(re.search(r"presencectl edge update .*", config)[0])
        self.balancer = self.site.start_haproxy(
            "edge", re.sub(r".*server t1b .*\n", "", config), PUBLIC_ADDRESS, 443)
        for server in self.site.zones:
            self.site.publish((a_record(f"{name}.{DOMAIN}", PUBLIC_ADDRESS)
                               for name in ("chat", "login")), server)
        records = re.findall(r"(?m)^_xmpp.*", section(page + "Desktop clients and bots"))
        self.site.publish([*records, a_record(STAFF_DOMAIN, PUBLIC_ADDRESS)], "publicdns")

    def add_edge(self):
        page, edge = "deploy/remote-access.md#Set-up", f"edge.{DOMAIN}"
        for name in ("im1", *self.telephony):
            self.follow(commands(page, 2), name)
        self.follow(commands(page, 3))
        shutil.copy(make_bundle(self.site.pki, "edge", f"DNS:{edge},DNS:edge-eu.{DOMAIN}"),
                    self["edge"].path("/etc/haproxy/edge.pem"))
        self.edge = self.site.start_haproxy(
            "edge", self.example("haproxy.cfg"), PUBLIC_ADDRESS, 8443)
        self.site.publish([a_record(edge, PUBLIC_ADDRESS)])
        self.site.publish(
            [*(a_record(name, PUBLIC_ADDRESS) for name in (edge, f"upload.{DOMAIN}", STAFF_DOMAIN)),
             *(re.sub(r"\S+$", f"{edge}.", record) if record.startswith("_xmpp") else record
               for record in self.records("im1")
               if re.match(r"_collab-edge|_xmpps?-client", record))], "publicdns")

    def records(self, name):
        lines = self[name].run("presencectl dns").splitlines()
        return [line for line in lines if line and not line.startswith(";")]

    def publish_and_check(self):
        self.site.publish(self.records("im1"))
        self["im1"].ctl("cluster", "wait", "--timeout", LIMIT_S)
        self.wait_checks("im1", "certs", "dns", "endpoints", "users", "auth", "ldap", "telephony",
                         "phone", "ils", "federation", "edge")
        for name, command in commands(GUIDE + "Connect them", 10):
            # The whole check also warns of the missing backup, and of a busy machine's disk.
            self[name].run(command, statuses=(0, 4) if command.endswith(" check") else (0,))
