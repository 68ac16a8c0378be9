# SPDX-License-Identifier: Apache-2.0
"""One node and one slapd for all cases of a script, and a subtree and a directory for each."""
import base64
import contextlib

from admin.jobs import add_directory, document
from server import DOMAIN, PASSWORD, Server
from users.slapd import MANAGER_PASSWORD, SUFFIX, Slapd, entry, person
from wire import SASL, Wire

shared = {}
to_close = contextlib.ExitStack()


def node():
    if not shared:
        shared["node"] = to_close.enter_context(contextlib.closing(Server())).start()
        shared["slapd"] = new_slapd()
    return shared["node"]


def slapd():
    node()
    return shared["slapd"]


def new_slapd(*entries, **options):
    made = Slapd(entries, pki=shared["node"].pki, **options)
    return to_close.enter_context(contextlib.closing(made)).start()


def run(*arguments, stdin=""):
    return node().ctl(*arguments, stdin=stdin, may_fail=True)


def point(name, *options):
    """An update with new servers, which need the manager's password again."""
    node().ctl("ldap", "update", name, *options, "--yes", "--bind-password-stdin",
               stdin=MANAGER_PASSWORD)


class Unit:
    """An organizational unit and the directory of the same name that syncs it."""

    def __init__(self, name, uids, *options, servers=None):
        self.name, self.base = name, f"ou={name},{SUFFIX}"
        slapd().add(entry(self.base, objectClass="organizationalUnit", ou=name),
                    *(self.person(uid) for uid in uids))
        add_directory(node(), name, slapd(), *options, servers=servers, base=self.base)

    def dn(self, uid):
        return f"uid={uid},{self.base}"

    def person(self, uid, **attributes):
        return person(uid, f"{uid}@{DOMAIN}", dn=self.dn(uid), **attributes)

    def group(self, name, *members):
        return entry(f"cn={name},{self.base}", objectClass="groupOfNames", cn=name,
                     member=[m if "=" in m else self.dn(m) for m in members])

    def hide(self, *uids):
        """With use_filter(), the entries leave the result and keep their entryUUID."""
        for uid in uids:
            slapd().replace(self.dn(uid), employeeType="left")

    def use_filter(self):
        run("ldapfilter", "add", "staff", "--filter",
            "(&(objectClass=inetOrgPerson)(!(employeeType=left)))")
        node().ctl("ldap", "update", self.name, "--filter", "staff", "--yes")

    def point(self, *options):
        point(self.name, *options)

    def sync(self, *options):
        return document(node(), "ldap", "sync", self.name, *options)


def teams(name):
    return sorted(document(node(), "user", "show", name)["teams"])


def plain(name, password):
    """The answer to SASL PLAIN: "success", or the failure's condition."""
    wire = Wire(node(), is_direct=True)
    wire.open()
    wire.features()
    text = base64.b64encode(f"\0{name}\0{password}".encode()).decode()
    wire.send(f"<auth xmlns='{SASL[1:-1]}' mechanism='PLAIN'>{text}</auth>")
    answer = wire.next(60)
    wire.cut()
    return (answer if answer.tag == SASL + "success" else answer[0]).tag[len(SASL):]


def logs_in(name):
    return plain(name, PASSWORD.format(name)) == "success"
