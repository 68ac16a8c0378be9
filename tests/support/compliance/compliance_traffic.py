# SPDX-License-Identifier: Apache-2.0
"""Every kind of message over every path, to and from a user on hold.

    with Site() as site:
        site.send_all()
        expect_recorded(site.sent, texts)    # one text for each row of an export or a database

Each message has a unique word. Only the user HELD is on hold.
"""

import collections
import contextlib
import dataclasses
import functools
import hashlib
import re
import uuid
from collections.abc import Callable, Iterable, Iterator

import occupant
from cases import expect, wait_for
from messages import uploads
from peering.federated import Client, FederatedCluster, Presenced, dns_of, records
from peering.peers import peer, wait_drained
from server import DOMAIN, Server
from sip.agent import Agent, set_password
from wire import Ended, Wire, show

HELD = f"held@{DOMAIN}"
OTHER_DOMAIN, GATEWAY, SECRET = "other.test", "gateway.test", "the gateway's secret"
WORD = re.compile(r"w[0-9a-f]{15}x")
BODY = "<body>{} 안녕 &lt;b&gt; 'a' \\ \"b\"</body>"
CHAT_STATE = "<active xmlns='http://jabber.org/protocol/chatstates'/>"

# name: type and payload. A room gets those of type chat as groupchat.
KINDS = {
    "chat": ("chat", BODY),
    "normal": ("normal", BODY),
    "headline": ("headline", BODY),
    "error": (
        "error",
        BODY + "<error type='cancel'><gone xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/></error>",
    ),
    "no-store": ("chat", BODY + "<no-store xmlns='urn:xmpp:hints'/>"),
    "no-permanent-store": ("chat", BODY + "<no-permanent-store xmlns='urn:xmpp:hints'/>"),
    "chat state": ("chat", BODY + CHAT_STATE),
    "unknown element": ("chat", "<note xmlns='urn:example:note'>{}</note>" + CHAT_STATE),
    "correction": ("chat", BODY + "<replace xmlns='urn:xmpp:message-correct:0' id='first'/>"),
    "reaction": (
        "chat",
        "<reactions xmlns='urn:xmpp:reactions:0' id='first'><reaction>{}</reaction></reactions>",
    ),
    "retraction": ("chat", BODY + "<retract xmlns='urn:xmpp:message-retract:1' id='first'/>"),
    "OMEMO": (
        "chat",
        "<encrypted xmlns='urn:xmpp:omemo:2'><header sid='1'/><payload>{}</payload></encrypted>",
    ),
}
WITHOUT_CONTENT = (
    CHAT_STATE + "<thread>{}</thread>",
    "<received xmlns='urn:xmpp:receipts' id='{}'/>",
    "<displayed xmlns='urn:xmpp:chat-markers:0' id='{}'/><store xmlns='urn:xmpp:hints'/>",
)


@dataclasses.dataclass
class Sent:
    name: str
    word: str
    rows: int  # that the record should have
    is_delivered: bool = False


@dataclasses.dataclass
class Row:
    """send(word) returns when the recipient has the message."""

    name: str
    send: Callable[[str], object]
    rows: int = 1


@dataclasses.dataclass
class Path:
    name: str
    sender: Wire
    to: str
    recipient: Wire
    is_groupchat: bool = False
    types: tuple[str, ...] = ("chat", "normal", "headline", "error")
    rows: int = 1


class Component(Wire):
    """An external component (XEP-0114)."""

    ports = (5275, 5275)

    def __init__(self, node: Server) -> None:
        super().__init__(node)
        self.jid = f"bot@{GATEWAY}/home"
        self.send(
            f"<stream:stream xmlns='jabber:component:accept' to='{GATEWAY}' "
            "xmlns:stream='http://etherx.jabber.org/streams'>"
        )
        digest = hashlib.sha1((self.event()[1].get("id", "") + SECRET).encode()).hexdigest()
        self.send(f"<handshake>{digest}</handshake>")
        expect(self.next().tag.endswith("handshake"), "the component was refused")


def receive(wire: Wire, word: str) -> object:
    message = Wire.until(wire, lambda element: word in show(element))
    expect(message.tag.endswith("message"), show(message))
    return message


def send(path: Path, kind: str, payload: str, word: str) -> object:
    kind = "groupchat" if path.is_groupchat else kind
    path.sender.send(
        f"<message from='{path.sender.jid}' to='{path.to}' type='{kind}' "
        f"id='{uuid.uuid4().hex}'>{payload.format(word)}</message>"
    )
    if path.rows == 2:  # the second is the room's reflection
        receive(path.sender, word)
    return receive(path.recipient, word)


def expect_recorded(sent: Iterable[Sent], texts: Iterable[str]) -> None:
    """A message whose delivery was not seen may be missing, but none may be there twice."""
    found = collections.Counter(word for text in texts for word in set(WORD.findall(text)))
    wrong = [
        f"{one.name}: {found[one.word]} rows, not {one.rows}"
        for one in sent
        if found[one.word] > one.rows or (one.is_delivered and found[one.word] < one.rows)
    ]
    expect(not wrong, "\n".join(wrong))


class Site:
    """A cluster with a component, SIP users, a peer cluster and a federated server."""

    def __init__(self, count: int = 1) -> None:
        self.sent: list[Sent] = []
        self.files: dict[str, bytes] = {}  # by URL
        self.connections = contextlib.ExitStack()
        with contextlib.ExitStack() as stack:
            self.cluster = FederatedCluster(count)
            stack.callback(self.cluster.close)
            self.node = self.cluster.nodes[0]
            self.west = Presenced(name="west", pki=self.node.pki)
            stack.callback(self.west.close)
            self.other = Presenced(OTHER_DOMAIN, name="other", pki=self.node.pki)
            stack.callback(self.other.close)
            self.configure(stack)
            stack.enter_context(self.connections)
            self.connect(self.node)
            self.stack = stack.pop_all()

    def __enter__(self) -> "Site":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.stack.close()

    def configure(self, stack: contextlib.ExitStack) -> None:
        self.node.add_users("held", "free", "phone")
        self.west.start().add_users("westerner")
        self.other.start().add_users("partner")
        for user in ("held", "phone"):
            set_password(self.node, user)
        self.node.ctl("archive", "keep", "hold", HELD)
        self.node.ctl("setting", "set", f"component.{GATEWAY}", "--password-stdin", stdin=SECRET)
        dns = dns_of(stack, records(self.other), *map(records, self.cluster.nodes))
        self.node.federate(dns)
        self.other.federate(dns)
        peer(self.node, self.west)
        self.cluster.wait_well()

    def client(self, node: Server, name: str) -> Client:
        wire = Client(node, name, uuid.uuid4().hex[:8])
        self.connections.callback(wire.cut)
        return wire

    def connect(self, node: Server, other_node: Server | None = None) -> None:
        """Makes new sessions and rooms, also after a failure. HELD is at `node`."""
        self.connections.close()
        self.node, other_node = node, other_node or node
        self.held, self.free = self.client(node, "held"), self.client(other_node, "free")
        self.westerner = self.client(self.west, "westerner")
        self.partner = self.client(self.other, "partner")
        self.component = wait_for("component", functools.partial(self.try_component, other_node))
        self.connections.callback(self.component.cut)
        self.held_phone = self.connections.enter_context(Agent(node, "held"))
        self.phone = self.connections.enter_context(Agent(other_node, "phone"))
        self.phone.register()
        self.room = occupant.create(self.free, "free", changesubject=1)
        self.west_room = occupant.create(self.westerner, "westerner", changesubject=1)
        self.other_room = f"r{uuid.uuid4().hex[:8]}@conference.{OTHER_DOMAIN}"
        occupant.entered(self.partner, self.other_room, "partner")
        occupant.configure(self.partner, self.other_room, changesubject=1)
        wait_drained(self.west)
        wait_drained(node)
        for room in (self.room, self.west_room, self.other_room):
            occupant.entered(self.held, room, "held")
        occupant.entered(self.westerner, self.room, "westerner")
        occupant.entered(self.partner, self.room, "partner")
        occupant.entered(self.free, self.west_room, "free")

    @staticmethod
    def try_component(node: Server) -> Component | None:
        try:
            return Component(node)
        except (AssertionError, Ended, OSError):  # the node has not applied the setting yet
            return None

    def paths(self) -> Iterator[Path]:
        held, private = self.held, ("chat", "normal", "headline")
        for name, wire in (
            ("colleague", self.free),
            ("peer's user", self.westerner),
            ("federated user", self.partner),
            ("component", self.component),
        ):
            yield Path(f"to a {name}", held, wire.jid, wire)
            yield Path(f"from a {name}", wire, held.jid, held)
        yield Path("to a component's room", held, f"bot@{GATEWAY}", self.component, True, ("chat",))
        yield Path("from a component's room", self.component, held.jid, held, True, ("chat",))
        for name, room, wire, nick in (
            ("temporary room", self.room, self.free, "free"),
            ("room with a peer's user", self.room, self.westerner, "westerner"),
            ("room with a federated user", self.room, self.partner, "partner"),
            ("peer's room", self.west_room, self.westerner, "westerner"),
            ("peer's room with a colleague", self.west_room, self.free, "free"),
            ("federated room", self.other_room, self.partner, "partner"),
        ):
            rows = 2 if room == self.other_room else 1
            yield Path(f"to a {name}", held, room, wire, True, ("chat",), rows)
            yield Path(f"from a {name}", wire, room, held, True, ("chat",))
            yield Path(f"privately to a {name}", held, f"{room}/{nick}", wire, False, private)
            yield Path(f"privately from a {name}", wire, f"{room}/held", held, False, private)

    def table(self) -> Iterator[Row]:
        """The rows are valid until the next connect()."""
        for path in self.paths():
            kinds = {**KINDS, "subject": ("chat", "<subject>{}</subject>")}
            for name, (kind, payload) in kinds.items():
                if kind in path.types:
                    action = functools.partial(send, path, kind, payload)
                    yield Row(f"{name} {path.name}", action, path.rows)
            for payload in WITHOUT_CONTENT:
                action = functools.partial(send, path, "chat", payload)
                yield Row(f"{payload[1:].split()[0]} {path.name}", action, 0)
        for name, room in (("room", self.room), ("peer's room", self.west_room)):
            for sender, invitee in ((self.held, self.free), (self.free, self.held)):
                action = functools.partial(self.invite, sender, room, invitee)
                yield Row(f"invitation of {invitee.bare} to a {name}", action)
        yield Row("moderated message", self.moderate)
        yield Row("reason of a moderator", functools.partial(self.moderate, is_reason=True))
        yield Row("from the user's phone", self.from_own_phone)
        yield Row("from a phone", self.from_phone)
        yield Row("to a phone", self.to_phone)
        yield Row("from the server", functools.partial(self.from_server, "--user", HELD))
        yield Row("from the server to a room", lambda w: self.from_server("--room", self.room, w))
        yield Row("sent file", functools.partial(self.share_file, self.held, self.free))
        yield Row("received file", functools.partial(self.share_file, self.free, self.held))
        between_others = Path("", self.free, self.westerner.jid, self.westerner)
        yield Row("between others", functools.partial(send, between_others, *KINDS["chat"]), 0)

    def send(self, row: Row) -> Sent:
        """If this raises, self.sent has the message as not delivered."""
        sent = Sent(row.name, f"w{uuid.uuid4().hex[:15]}x", row.rows)
        self.sent.append(sent)
        try:
            row.send(sent.word)
        except Exception as error:
            error.add_note(f"while sending: {row.name}")
            raise
        sent.is_delivered = True
        return sent

    def send_all(self) -> list[Sent]:
        return [self.send(row) for row in self.table()]

    @staticmethod
    def invite(sender: Client, room: str, invitee: Client, word: str) -> None:
        sender.send(
            f"<message to='{room}'><x xmlns='{occupant.MUC}#user'><invite to='{invitee.bare}'>"
            f"<reason>{word}</reason></invite></x></message>"
        )
        receive(invitee, word)

    def moderate(self, word: str, is_reason: bool = False) -> None:
        text, reason = (uuid.uuid4().hex, word) if is_reason else (word, uuid.uuid4().hex)
        occupant.say(self.held, self.room, text)
        message = Wire.until(self.free, lambda element: text in show(element))
        number = message.find("{urn:xmpp:sid:0}stanza-id").get("id")
        self.free.ask(
            f"<moderate xmlns='urn:xmpp:message-moderate:1' id='{number}'>"
            f"<retract xmlns='urn:xmpp:message-retract:1'/><reason>{reason}</reason></moderate>",
            "set",
            self.room,
        )
        receive(self.held, reason)

    def from_own_phone(self, word: str) -> None:
        self.held_phone.message("free", word)
        receive(self.free, word)

    def from_phone(self, word: str) -> None:
        self.phone.message("held", word)
        receive(self.held, word)

    def to_phone(self, word: str) -> None:
        self.held.message(f"phone@{DOMAIN}", word)
        self.phone.receive("MESSAGE", lambda request: word in str(request.body))

    def from_server(self, option: str, address: str, word: str) -> None:
        self.node.ctl("message", "send", word, option, address)
        receive(self.held, word)

    def share_file(self, sender: Client, recipient: Client, word: str) -> None:
        content = uuid.uuid4().hex.encode()
        url = uploads.upload(sender.server, sender, content)
        extra = f"<x xmlns='jabber:x:oob'><url>{url}</url></x>"
        sender.message(recipient.jid, f"{word} {url}", extra=extra)
        receive(recipient, word)
        self.files[url] = content
        uploads.expect_downloads(recipient.server, {url: content})
