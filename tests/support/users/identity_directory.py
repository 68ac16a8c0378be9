# SPDX-License-Identifier: Apache-2.0
"""Keeps the people and groups of identity_model in OpenLDAP or in Samba's Active Directory."""

import base64
import re
import uuid

from server import DOMAIN
from users.identity_model import HOMES, Person
from users.samba_dc import ADMINISTRATOR, ADMINISTRATOR_PASSWORD, BASE, SambaDc
from users.slapd import MANAGER_DN, MANAGER_PASSWORD, SUFFIX, Slapd, entry, replacement

UNITS = ("a", "b")


class Directory:
    """A subclass has the server and its schema."""

    def start(self):
        self.server.start()
        bases = [self.base(name) for name in HOMES]
        units = [f"ou={unit},{base}" for base in bases for unit in UNITS]
        dns = [self.base(), *bases, *units]
        self.change("".join(entry(dn, objectClass="organizationalUnit") for dn in dns))
        return self

    def close(self):
        self.server.close()

    def change(self, ldif):
        self.tool("ldapmodify", "-a", stdin=ldif)

    def base(self, directory=None):
        return (f"ou={directory}," if directory else "") + f"ou=staff,{self.suffix}"

    def dn(self, item):
        attribute = self.person_rdn if isinstance(item, Person) else "cn"
        return f"{attribute}={item.name},ou={item.unit},{self.base(item.directory)}"

    def attach(self, node, directory, *options):
        """Adds an LDAP directory to a cluster; None: one with all people."""
        node.ctl(
            *("ldap", "add", directory or "all", "--search-base", self.base(directory)),
            *("--server", self.server.tls_uri, "--ca-certificate", self.server.ca),
            *("--bind-dn", self.manager[0], "--bind-password-stdin", *options),
            stdin=self.manager[1],
        )

    def add(self, item):
        is_person = isinstance(item, Person)
        attributes = self.person(item) if is_person else self.group(item)
        if is_person:
            attributes.update(self.names(item), givenName="Pat", sn=f"Number {item.number}")
        self.change(entry(self.dn(item), **attributes))
        query = ("-LLL", "-b", self.dn(item), "-s", "base", self.id_attribute)
        found = self.tool("ldapsearch", *query)
        item.ldap_id = self.read_id(re.search(rf"{self.id_attribute}::? (\S+)", found)[1])

    def move(self, item, former_dn):
        """Gives an entry the name and the place that the model has."""
        rdn, _, parent = self.dn(item).partition(",")
        ldif = entry(
            former_dn, changetype="modrdn", newrdn=rdn, deleteoldrdn="1", newsuperior=parent
        )
        if isinstance(item, Person):
            ldif += replacement(self.dn(item), **self.names(item))
        self.change(ldif)

    def delete(self, item):
        self.change(entry(self.dn(item), changetype="delete"))

    def set_state(self, person):
        self.change(replacement(self.dn(person), **self.state(person)))

    def set_members(self, group):
        self.change(replacement(self.dn(group), member=self.members(group)))

    def members(self, group):
        return [self.dn(person) for person in group.members]


class OpenLdap(Directory):
    """It has no expiry, so a filter leaves out the entries that are not active."""

    suffix, person_rdn, id_attribute = SUFFIX, "uid", "entryUUID"
    manager = (MANAGER_DN, MANAGER_PASSWORD)
    read_id = str

    def __init__(self, pki):
        self.server = Slapd(pki=pki)
        self.tool = self.server.tool

    def attach(self, node, directory, *options):
        name = directory or "all"
        text = "(&(objectClass=inetOrgPerson)(employeeType=active))"
        node.ctl("ldapfilter", "add", name, "--filter", text)
        super().attach(node, directory, "--filter", name, *options)

    def names(self, person):
        return {"cn": person.name, "mail": f"{person.name}@{DOMAIN}"}

    def state(self, person):
        return {"employeeType": person.state}

    def person(self, person):
        password = person.password
        return {"objectClass": "inetOrgPerson", "userPassword": password, **self.state(person)}

    def group(self, group):
        return {"objectClass": "groupOfNames", "member": self.members(group)}

    def members(self, group):
        return [MANAGER_DN, *super().members(group)]  # a groupOfNames cannot be empty


class ActiveDirectory(Directory):
    suffix, person_rdn, id_attribute = BASE, "cn", "objectGUID"
    manager = (ADMINISTRATOR, ADMINISTRATOR_PASSWORD)

    def __init__(self, pki):
        self.server = SambaDc(pki)
        self.tool = self.server.ldap_tool

    def read_id(self, text):
        return str(uuid.UUID(bytes_le=base64.b64decode(text)))

    def names(self, person):
        address = f"{person.name}@{DOMAIN}"
        return {"sAMAccountName": person.name, "mail": address, "userPrincipalName": address}

    def state(self, person):
        return {
            "userAccountControl": "514" if person.state == "disabled" else "512",
            "accountExpires": "130000000000000000" if person.state == "expired" else "0",
        }

    def person(self, person):
        password = f'"{person.password}"'.encode("utf-16-le")
        return {"objectClass": "user", "unicodePwd": password, **self.state(person)}

    def group(self, group):
        name = f"group{group.number}"
        return {"objectClass": "group", "sAMAccountName": name, "member": self.members(group)}
