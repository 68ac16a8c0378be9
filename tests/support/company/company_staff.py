# SPDX-License-Identifier: Apache-2.0
"""The people of the example company, and their LDAP entries."""

import dataclasses

from server import PASSWORD
from users import slapd

SUFFIX = "dc=example,dc=com"
SYNC_PASSWORD = "secret of the sync"
# Where the users of each telephony cluster and of the peer cluster work.
OFFICES = {"t1": "Boston", "t2": "Chicago", "t3": "Denver", "eu1": "Dublin"}
NAMES = {"t1": ("erin", "ivan", "judy", "sven", "tara", "uma", "vera", "walt"),
         "t2": ("heidi", "karl", "lena"),
         "t3": ("mona", "nils", "olga"), "eu1": ("grace", "pablo", "rosa")}


@dataclasses.dataclass(frozen=True)
class Person:
    name: str
    domain: str
    user_id: str = ""  # the staff number
    home: str = ""  # a key of OFFICES

    @property
    def address(self):
        return f"{self.name}@{self.domain}"

    @property
    def password(self):
        return PASSWORD.format(self.name)

    @property
    def dn(self):
        return f"uid={self.user_id},ou={'eu' if self.home == 'eu1' else 'people'},{SUFFIX}"

    def entry(self):
        first_name = self.name.capitalize()
        return slapd.person(
            self.user_id, self.address, self.dn,
            givenName=first_name, sn="Example", displayName=f"{first_name} Example",
            l=OFFICES[self.home], telephoneNumber=self.user_id[1:], userPassword=self.password)


def staff(domains):
    """The people by first name. domains: the IM domain for each home that exists."""
    return {name: Person(name, domains[home], f"e{office}00{number}", home)
            for office, home in enumerate(NAMES, 1) if home in domains
            for number, name in enumerate(NAMES[home], 1)}


def entries(people):
    return [slapd.entry(f"ou=eu,{SUFFIX}", objectClass="organizationalUnit", ou="eu"),
            slapd.entry(f"cn=sync,{SUFFIX}", objectClass="person", cn="sync", sn="sync",
                        userPassword=SYNC_PASSWORD),
            *(person.entry() for person in people)]
