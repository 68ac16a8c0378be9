# SPDX-License-Identifier: Apache-2.0
"""slixmpp, a client library nobody here wrote, as a person who waits for what comes; and the node
that all cases of a script share."""
import asyncio

import slixmpp

from server import DOMAIN, PASSWORD, Server

LIMIT_S = 20
NAMES = ("alice", "bob", "carol", "dave")
the_server = None


def server():
    global the_server
    if the_server is None:
        the_server = Server().start()
        the_server.add_users(*NAMES)
    return the_server


def connect(client, host):
    client.enable_direct_tls = False  # or it tries that first, on the same port
    client.connect(host, 5222)


class Client(slixmpp.ClientXMPP):
    """Notes what comes, so that a case can wait for it."""

    PLUGINS = ("xep_0030", "xep_0049", "xep_0054", "xep_0060", "xep_0077", "xep_0084", "xep_0092",
               "xep_0115", "xep_0163", "xep_0184", "xep_0191", "xep_0198", "xep_0199", "xep_0203",
               "xep_0223", "xep_0280", "xep_0297", "xep_0313", "xep_0352", "xep_0359")

    def __init__(self, name, resource=""):
        jid = f"{name}@{DOMAIN}" + (f"/{resource}" if resource else "")
        super().__init__(jid, PASSWORD.format(name))
        for plugin in self.PLUGINS:
            self.register_plugin(plugin)
        self.ca_certs = str(server().pki / "ca.pem")
        self.seen = []
        self.news = asyncio.Event()
        self.comes_back = False
        for event in ("session_start", "session_resumed", "sm_enabled", "sm_failed",
                      "failed_all_auth", "disconnected", "message", "message_error",
                      "carbon_received", "carbon_sent", "got_online", "got_offline",
                      "presence_subscribe", "presence_subscribed", "changed_status",
                      "roster_update", "blocked", "unblocked", "avatar_metadata_publish",
                      "pubsub_publish"):
            self.add_event_handler(event, lambda data, event=event: self.note(event, data))
        self.add_event_handler("disconnected", self.come_back)

    def note(self, event, data):
        self.seen.append((event, data))
        self.news.set()

    def come_back(self, _):
        if self.comes_back:
            connect(self, server().address)

    async def wait(self, event, test=lambda data: True, limit_s=LIMIT_S):
        """The first event of a kind that passes; it is taken out."""
        deadline = asyncio.get_running_loop().time() + limit_s
        while True:
            for row in self.seen:
                if row[0] == event and test(row[1]):
                    self.seen.remove(row)
                    return row[1]
            self.news.clear()
            rest = deadline - asyncio.get_running_loop().time()
            try:
                await asyncio.wait_for(self.news.wait(), rest)
            except asyncio.TimeoutError:
                raise AssertionError(f"{self.boundjid}: no {event}; seen "
                                     f"{[e for e, _ in self.seen]}") from None

    async def enter(self, is_online=True):
        connect(self, server().address)
        await self.wait("session_start")
        if is_online:
            await self.get_roster()
            self.send_presence()
            await self.wait("changed_status", lambda p: p["from"] == self.boundjid)
        return self

    async def leave(self):
        self.comes_back = False
        await self.disconnect(wait=2)

    def bodies(self):
        return [m["body"] for e, m in self.seen if e == "message"]


async def friends(*names):
    """Signs people in and makes each pair see each other's presence."""
    people = [await Client(n).enter() for n in names]
    for one in people:
        for other in people:
            if one is not other:
                one.send_presence_subscription(other.boundjid.bare)  # slixmpp says yes itself
    for one in people:
        for other in people:
            if one is not other:
                await wait_both(one, other.boundjid)
    return people


async def wait_both(one, jid):
    """Until the subscription is mutual, and that session's presence has arrived."""
    item = one.client_roster[jid.bare]
    for _ in range(LIMIT_S * 20):
        if item["subscription"] == "both" and jid.resource in item.resources:
            return
        await asyncio.sleep(0.05)
    raise AssertionError(f"{one.boundjid}: {jid} is {item['subscription']}, "
                         f"with {list(item.resources)}")


def close():
    if the_server:
        the_server.close()
