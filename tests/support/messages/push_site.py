# SPDX-License-Identifier: Apache-2.0
"""A node with push apps at local providers, and a phone that registers there."""

import functools
import uuid

from cases import expect, wait_for
from messages.push_providers import KEY_ID, TEAM, TOPIC, Providers
from occupant import form
from people import condition
from server import DOMAIN, PASSWORD, Cluster
from telephony.provisioning import ctl_json
from wire import show, signed_in

PUSH, SERVICE, LIMIT_S = "urn:xmpp:push:0", f"push.{DOMAIN}", 60
ERRORS = "urn:ietf:params:xml:ns:xmpp-stanzas"
COMPONENTS = "listeners:\n  component:\n    address: {}\n"
CALL = "<propose xmlns='urn:xmpp:jingle-message:0' id='1'/><store xmlns='urn:xmpp:hints'/>"
RETRIED = 'push_notifications_total{outcome="retried"}'
SECRET = "a secret of the service"
clusters = []


def add_app(node, name, key, *options, may_fail=False):
    (node.folder / "key").write_text(key)
    arguments = ("push-app", "add", name, "--key-file", node.folder / "key", *options)
    return node.ctl(*arguments, may_fail=may_fail)


def apns_options(node, providers, team=TEAM, key_id=KEY_ID):
    ids = ("--key-id", key_id, "--team-id", team, "--topic", TOPIC)
    return "--type", "apns", *ids, *provider_options(node, providers)


def provider_options(node, providers):
    return "--url", providers.url, "--ca-certificate", node.pki / "ca.pem"


@functools.cache
def world():
    cluster = Cluster(0)
    clusters.append(cluster)
    node = cluster.fresh()
    node.write_config(COMPONENTS.format(node.address))
    providers = Providers(node.start().pki)
    node.add_users("sender")
    node.ctl("setting", "set", "inbox.unreached_after", "1s")
    node.ctl("setting", "set", f"component.{SERVICE}", "--password-stdin", stdin=SECRET)
    add_app(node, "ios", providers.apns_key_file(), *apns_options(node, providers))
    fcm = ("--type", "fcm", *provider_options(node, providers))
    add_app(node, "android", providers.fcm_key_file(), *fcm)
    return node, providers


def enable(wire, token, service=DOMAIN, **fields):
    options = form({"FORM_TYPE": "http://jabber.org/protocol/pubsub#publish-options", **fields})
    request = f"<enable xmlns='{PUSH}' jid='{service}' node='{token}'>{options}</enable>"
    return condition(wire.ask(request, "set"))


class Phone:
    """A new user's registered client."""

    def __init__(self, node=None, service=DOMAIN, **fields):
        self.node = node or world()[0]
        self.name, self.token = f"u{uuid.uuid4().hex[:8]}", uuid.uuid4().hex * 2
        self.bare = f"{self.name}@{DOMAIN}"
        self.node.insist("push", "update", "--enabled", "true")
        self.node.ctl(
            "user", "add", self.name, "--password-stdin", stdin=PASSWORD.format(self.name)
        )
        self.wire = signed_in(self.node, self.name, "phone")
        self.wire.enable()
        expect(enable(self.wire, self.token, service, **fields) == "iq result")

    def devices(self):
        return ctl_json(self.node, "push", "devices", self.name).get("devices", [])

    def pushes(self, count):
        """Waits for so many notifications, and returns all."""
        accepted = world()[1].accepted
        expect(not world()[1].violations, world()[1].violations)
        wait_for(f"{count} pushes", lambda: len(accepted.get(self.token, [])) >= count, LIMIT_S)
        return accepted[self.token]

    def types(self, count):
        return [push["type"] for push in self.pushes(count)]

    def acknowledge(self):
        """Confirms all that has arrived."""
        self.wire.send(f"<a xmlns='urn:xmpp:sm:3' h='{self.wire.received}'/>")
        self.wire.ask("<ping xmlns='urn:xmpp:ping'/>")


def write(phone, text="secret words"):
    signed_in(phone.node, "sender").message(phone.bare, text)


def ids(phone):
    """The stanza IDs of the messages with a body in the user's archive."""
    rows = signed_in(phone.node, phone.name, "archive", has_presence=False).archive()
    return [number for number, message in rows if "body" in show(message)]
