#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Presence through the admin API, and the stream of named events."""

import contextlib
import functools
import json
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from occupant import entered
from peering.peers import peer
from server import ADMIN_PORT, DOMAIN, Server
from sip.occupations import set_invisible
from telephony.provisioning import ctl_json, web_session
from wire import signed_in

FOLLOW = "events:follow"
started = contextlib.ExitStack()


@functools.cache
def node():
    made = started.enter_context(contextlib.closing(Server()))
    made.start().add_users("alice", "bob", "carol", "dave")
    return made


@functools.cache
def session(role):
    token = max(node().ctl("apitoken", "add", role, "--role", role).stdout.split(), key=len)
    made = started.enter_context(web_session(node()))
    made.headers["Authorization"] = f"Bearer {token}"
    return made


def ask(path, role="presence", body=None, headers=None, verb=None, **query):
    return session(role).request(
        verb or ("POST" if body else "GET"), f"https://{node().address}:{ADMIN_PORT}/v1/{path}",
        params=query, json=body, headers=headers, stream=True, timeout=60)


def state_of(user):
    return ask(f"presence/{user}").json()["state"]


class Reader:
    def __init__(self, role="presence", **query):
        self.response = started.enter_context(ask(FOLLOW, role, **query))
        expect(self.response.ok, self.response.status_code)
        self.lines, self.last_id = self.response.iter_lines(None), None
        self.subjects = []

    def until(self, last):
        """The events up to that one, as words and without domains."""
        seen = []
        for event in map(json.loads, self.lines):
            expect("error" not in event, event)
            self.last_id = event["eventId"]
            fields = event.get("presence") or event.get("subject") or {}
            self.subjects.append({"name": event["eventName"], **fields})
            values = (v for key, v in fields.items() if key not in ("sessionId", "occupant"))
            text = " ".join([event["eventName"], *(v.partition("@")[0] for v in values if v)])
            if text != "stream.heartbeat":
                seen.append(text)
            if text == last:
                return seen
        raise AssertionError(f"no {last} in {seen}")


@case
def presence_is_read_for_one_user_or_many():
    alice = signed_in(node(), "alice")
    alice.send("<presence><show>away</show><status>Lunch</status></presence>")
    wait_for("alice away", lambda: state_of("alice") == "away", 60)
    names = ["alice", "nobody", f"dave@{DOMAIN}"]
    answer = ask("presence:batchGet", body={"users": names}).json()
    expect([tuple(row.values()) for row in answer["presences"]] == [
        (f"alice@{DOMAIN}", "away", "Lunch"), ("nobody", "not-found", ""),
        (f"dave@{DOMAIN}", "offline", "")], answer)
    expect(ctl_json(node(), "presence", "show", *names) == answer)
    alice.send("<presence><show>dnd</show></presence>")
    wait_for("alice's new state", lambda: state_of("alice") == "dnd", 60)
    set_invisible(alice)
    expect(state_of("alice") == "offline")
    alice.leave()


@case
def roles_and_requests_are_checked():
    for status, answer in (
        (404, ask("presence/nobody")),
        (403, ask("presence/alice", "sender")),
        (403, ask(FOLLOW, kinds="session")),
        (403, ask("sessions")),
        (403, ask("events")),
        (403, ask("messages", body={"user": "alice", "text": "x"})),
        (400, ask(FOLLOW, kinds="message")),
        (400, ask(FOLLOW, after="1-2")),
        (400, ask("presence:batchGet", body={"users": ["alice"] * 1001})),
    ):
        expect(answer.status_code == status, answer.url, answer.text)


@case
def a_revoked_token_loses_its_streams() -> None:
    token = ask("apiTokens", "admin", {"holder": "leaver", "role": "viewer"}).json()
    secret = next(value for value in token.values() if str(value).startswith("pat_"))
    streams = [ask(path, headers={"Authorization": f"Bearer {secret}"}).iter_lines(None)
               for path in (FOLLOW, "events")]
    expect(all(next(streams[1]) for _ in range(3)), "a valid token lost its stream")
    node().ctl("apitoken", "remove", token["name"])
    heartbeats, events = sum(b"heartbeat" in line for line in streams[0]), len(list(streams[1]))
    expect(heartbeats < 6 and events < 30, "a whole stream has 12 and 60:", heartbeats, events)


@case
def presence_resumes_and_hides_invisible_users():
    users = ["bob", "carol"]
    bob, reader = signed_in(node(), "bob"), Reader(users=users)
    expect(reader.until("presence.changed bob available")[:-1] == ["presence.reset"])
    carol = signed_in(node(), "carol", has_presence=False)
    set_invisible(carol)
    carol.send("<presence><status>Hidden</status></presence>")
    carol.ask("<ping xmlns='urn:xmpp:ping'/>")
    expect(state_of("carol") == "offline")
    bob.send("<presence><show>dnd</show></presence>")
    reader = Reader(users=users, after=reader.last_id)
    expect(len(reader.until("presence.changed bob dnd")) == 1)
    set_invisible(bob)
    expect(len(reader.until("presence.changed bob offline")) == 1)
    bob.leave()
    set_invisible(carol, False)
    expect(len(reader.until("presence.changed carol available Hidden")) == 1)
    Reader(after=reader.last_id).until("presence.reset")  # other users


@case
def changes_have_names_and_outlast_a_restart():
    kinds = ["session", "user", "team", "room"]
    reader = Reader("viewer", kinds=kinds)
    reader.until("stream.reset")
    node().add_users("erin")
    erin = signed_in(node(), "erin")
    erin.send(f"<presence to='den@conference.{DOMAIN}/e'/>")
    erin.message(f"erin@{DOMAIN}", "confidential")
    erin.wait_message("confidential")
    for command in ("team join desk erin", "team leave desk erin", "team remove desk --yes",
                    "user disable erin", "user enable erin", "user remove erin --yes"):
        node().ctl(*command.split())
    first_id = reader.last_id
    seen = reader.until("user.removed erin")
    rest = iter(seen)
    expect(all(event in rest for event in (
        "user.created erin", "session.started erin", "room.created den", "room.entered erin den",
        "team.created desk", "team.joined erin desk", "team.left erin desk", "team.removed desk",
        "user.disabled erin", "session.ended erin", "room.left erin den ended", "room.removed den",
        "user.enabled erin")), seen)
    node().stop()
    node().start()
    expect(Reader("viewer", kinds=kinds, after=first_id).until(seen[-1]) == seen)
    text = ask(FOLLOW, "viewer", seconds=1,
               headers={"Accept": "text/event-stream", "Last-Event-ID": first_id}).text
    expect("event: user.created\nid: " in text and "confidential" not in text, text)
    text = node().ctl("event", "watch", "team", "--after", first_id, "--seconds", 1).stdout
    expect(f"team.joined  desk  erin@{DOMAIN}" in text and "user." not in text, text)
    cluster = first_id.partition("-")[0]
    for lost in ("7-1-0-0-0", f"{cluster}-0-0-0-0", f"{cluster}-99999999-0-0-0"):
        expect(len(Reader("viewer", kinds=kinds, after=lost).until("stream.reset")) == 1)


@case
def events_keep_a_copy_of_a_room_right():
    room = f"copy@conference.{DOMAIN}"
    node().add_users("fay", "gus")
    node().ctl("room", "add", "copy", "gus")
    reader = Reader("viewer", kinds=["session", "room"])
    reader.until("stream.reset")
    desk, phone = (signed_in(node(), "fay", resource) for resource in ("desk", "phone"))
    gus = signed_in(node(), "gus")
    for wire, nick in ((desk, "Fay"), (phone, "Fay"), (gus, "Gus")):
        entered(wire, room, nick)
    sessions = ask("sessions", "viewer", user="fay").json()["sessions"]
    ids = {one["resource"]: one["sessionId"] for one in sessions}
    reader.until("room.entered gus copy")
    phone.leave()
    reader.until("room.left fay copy ended")
    node().ctl("room", "affiliate", "copy", "fay", "outcast")
    expect("room.changed fay copy" in reader.until("room.left fay copy banned"), reader.subjects)
    for resource, names in (
            ("phone", ["session.started", "room.entered", "session.ended", "room.left"]),
            ("desk", ["session.started", "room.entered", "room.left"])):
        events = [one for one in reader.subjects if one.get("sessionId") == ids[resource]]
        expect([one["name"] for one in events] == names, reader.subjects)
        expect(events[-1]["occupant"] == f"fay@{DOMAIN}/{resource}", events)
    node().ctl("team", "join", "copiers", "dave")
    for number, change in enumerate((
            lambda: node().ctl("room", "update", "copy", "--subject", "By the API"),
            lambda: gus.send(
                f"<message to='{room}' type='groupchat'><subject>b</subject></message>"),
            lambda: ask(f"rooms/{room}", "admin", {"addTeams": ["copiers"]}, verb="PATCH"),
            lambda: node().ctl("team", "remove", "copiers", "--yes"))):
        change()
        expect(reader.until("room.changed copy") == ["room.changed copy"], number)
    gus.send(f"<presence to='{room}/Gustav'/>")
    reader.until("room.changed gus copy")
    for wire in (desk, gus):
        wire.leave()


@case
def a_peer_decides_about_its_users_presence():
    other = started.enter_context(contextlib.closing(Server(name="n2", pki=node().pki)))
    other.start().add_users("pat")
    peer(node(), other)
    wait_for("pat in the directory", lambda: ask("presence/pat").ok, 60)
    other.ctl("setting", "set", "roster.auto_accept", "off")
    wait_for("no state", lambda: state_of("pat") == "unknown", 60)
    reader = Reader(users="pat")
    other.ctl("setting", "set", "roster.auto_accept", "on")
    pat = signed_in(other, "pat")
    reader.until("presence.changed pat available")
    expect(state_of("pat") == "available")
    set_invisible(pat)
    reader.until("presence.changed pat offline")


@case
def a_slow_reader_is_dropped_and_delays_nobody():
    names = [f"busy{number}" for number in range(50)]
    node().add_users(*names)
    wires = [signed_in(node(), name) for name in names]
    slow, fast, note = Reader(), Reader(), '"' * 1000
    for turn in range(70):  # 7 MB, which is more than the sockets hold
        for wire in wires:
            wire.send(f"<presence><status>{turn}{note}</status></presence>")
        fast.until(f"presence.changed {names[-1]} available {turn}{note}")
    time.sleep(11)  # reading would end the stall
    last = list(slow.lines)[-1]
    expect(b"the reader is too slow" in last, last)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
