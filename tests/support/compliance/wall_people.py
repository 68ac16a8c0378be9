# SPDX-License-Identifier: Apache-2.0
"""People for the tests of walls: a client that remembers all it got, and the other interfaces."""

import uuid

from cases import wait_for
from people import bare, condition
from server import DOMAIN, PASSWORD
from sip import pws
from telephony import epas
from telephony.provisioning import add_app_user, get_xml, login_of, uds_url, web_session
from wire import CLIENT, Wire, show, signed_in

FORBIDDEN = "A policy of the organization forbids this contact."
SEARCH = "{jabber:iq:search}"


class Person(Wire):
    """.got has every element; .sees maps each available full JID to its status."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.got, self.sees = [], {}

    def answer(self, element):
        super().answer(element)
        self.got.append(element)
        if element.tag == CLIENT + "presence" and element.get("type") is None:
            self.sees[element.get("from")] = element.findtext(CLIENT + "status")
        elif element.tag == CLIENT + "presence" and element.get("type") == "unavailable":
            self.sees.pop(element.get("from"), None)

    def wait(self, what, test, limit_s=15):
        def is_met():
            self.drain(0.01)
            return test()

        return test() or wait_for(f"{what} for {self.jid}", is_met, limit_s)

    def wait_sees(self, other, status):
        """status None: offline."""
        self.wait(
            f"status {status} of {other.jid}", lambda: self.sees.get(other.jid, None) == status
        )

    def has_text(self, text):
        return any(text in show(element) for element in self.got)

    def status(self, text=None):
        text = text or uuid.uuid4().hex
        self.send(f"<presence><status>{text}</status></presence>")
        return text

    def error_of(self, number):
        """The condition and the text of the error with that ID."""
        found = self.wait(
            f"an error for {number}",
            lambda: [e for e in self.got if e.get("id") == number and e.get("type") == "error"],
        )[0]
        return condition(found), "".join(found.find(CLIENT + "error").itertext())

    def search(self, word):
        answer = self.ask(
            f"<query xmlns='jabber:iq:search'><nick>{word}</nick></query>", "set", DOMAIN
        )
        return {item.get("jid") for item in answer.iter(SEARCH + "item")}

    def search_uds(self, word):
        """The names that are found, and the total."""
        url = uds_url(self.server, f"users?username={word}")
        root = get_xml(web_session(self.server), url, auth=login_of(self.name))
        return {bare(name.text) for name in root.iter("userName")}, int(root.get("totalCount"))

    def call_epas(self, operation, other):
        key = epas.login(self.server, self.name, PASSWORD.format(self.name))
        content = f"<persona-id>{other.bare}</persona-id>"
        if operation == "add-contact":
            content = f"<group name='Work'>{content}</group>"
        return show(epas.call(self.server, key, operation, content))

    def poll_pws(self, other):
        if not hasattr(self.server, "application"):
            add_app_user(self.server, "board", "presence-api")
            self.server.application = pws.application(self.server, "board")
        if not hasattr(self, "pws"):
            self.pws = self.server.application.login(self.name, "POST")
        return self.pws.poll(other.bare)


def log_in(node, name, resource="desk"):
    person = signed_in(node, name, resource, has_presence=False, kind=Person)
    person.name, person.bare = name, bare(name)
    person.wait_sees(person, person.status("here"))
    return person
