# SPDX-License-Identifier: Apache-2.0
"""The company of growth.py. All that it stores grows with its users, who are u0, u1 and so on.

The people of history_search.py write its messages, and the first of them asks most questions.
"""

import collections
import contextlib
import itertools
import pathlib
import re
import shutil
import time
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, ClassVar

import accounts
import guests
import occupant
import sentences
from cases import expect
from history_search import ROOM_SHARE, ROOMS, USERS, Office, cpu_ms
from login import tokens
from messages import index_files, uploads
from nodes import EXTRA, GROUP, SETTINGS, import_with_rosters
from peering.peers import peer, wait_drained
from people import bare, sync
from server import ADMIN_PORT, DOMAIN, PASSWORD, Server
from sip import agent
from telephony.provisioning import add_app_user, web_session
from users.scim_client import Scim
from wire import Wire, signed_in

ME, COLLEAGUE, TRADER = USERS[:3]
MY_ROOM, WALLED_ROOM = f"mine@{occupant.SERVICE}", f"analysts@{occupant.SERVICE}"
RARE_WORD, FLAGGED_WORD = "zeppelin", "tipoff"
MESSAGES_EACH, LIMIT_S = 50, 3600
USERS_FOR = {
    "provisioned": 4,
    "session": 4,
    "room": 7,
    "review": 10,
    "team": 20,
    "guest": 40,
    "case": 100,
}
LIMITS = {
    "pws.callback_networks": "127.0.0.0/8",
    "xmpp.resume_window": "1h",
    "calls.services": "turn:turn.test",
}


def until_us(days: int) -> str:
    return str(int(time.time() + days * 86400) * 10**6)


def table(columns: str, rows: Iterable[Iterable[str]]) -> dict[str, Any]:
    """The request of a bulk job."""
    listed = [{"line": n, "cells": list(cells)} for n, cells in enumerate(rows, 1)]
    return {"columns": columns.split(), "rows": listed}


class Company:
    settings: ClassVar = {**SETTINGS, **LIMITS, **guests.SETTINGS}

    def __init__(self, stack: contextlib.ExitStack, size: int, keep: pathlib.Path | None) -> None:
        self.stack, self.size, self.round = stack, size - size % GROUP, 0
        self.costs: dict[str, list[float]] = collections.defaultdict(list)
        self.units: dict[str, str] = {}
        self.failures: dict[str, str] = {}
        self.node = stack.enter_context(
            contextlib.closing(Server(name="east", extra=EXTRA, settings=self.settings))
        )
        data, kept = self.node.folder / "data", keep and keep / str(size)
        if kept and kept.exists():
            shutil.copytree(kept, data)
            self.node.is_formed = True
        self.node.start()
        self.web = stack.enter_context(web_session(self.node))
        self.web.cert = (str(self.node.pki / "admin.pem"), str(self.node.pki / "admin.key"))
        self.url = f"https://{self.node.address}:{ADMIN_PORT}"
        self.routes = {
            operation["operationId"].replace("Service_", "_"): (verb, path)
            for path, verbs in self.web.get(f"{self.url}/openapi.json").json()["paths"].items()
            for verb, operation in verbs.items()
        }
        if not kept or not kept.exists():
            self.fill()
        if kept and not kept.exists():
            self.node.stop()
            shutil.copytree(data, kept)
            self.node.start()
        self.open()

    # ---- Measuring

    @contextlib.contextmanager
    def timed(self, name: str, unit: str = "", count: int = 1) -> Iterator[None]:
        """name: the operation, and after a comma its variant. With a unit, the operation has to
        read so many items."""
        before = cpu_ms(self.node)
        try:
            yield
        except Exception as error:  # noqa: BLE001 - one failure must not hide the other figures
            self.failures[name] = repr(error)[:400]
        else:
            self.costs[name].append((cpu_ms(self.node) - before) / count)
            self.units[name] = unit

    def fresh(self, kind: str) -> str:
        """A name that no earlier round has used."""
        return f"{kind}{self.round}"

    def call(self, operation: str, /, **fields: Any) -> Any:
        """A method of the admin API. It waits for the end of a job that the method starts."""
        verb, path = self.routes[operation]
        path = re.sub(r"\{(\w+)\}", lambda name: fields.pop(name[1]), path)
        if verb in ("get", "delete"):
            fields = {k: str(v).lower() if isinstance(v, bool) else v for k, v in fields.items()}
        answer = self.web.request(
            verb,
            self.url + path,
            timeout=LIMIT_S,
            **{"json" if verb in ("post", "patch") else "params": fields},
        )
        expect(answer.ok, operation, answer.text)
        document = answer.json()
        if verb == "post" and document.get("state") in ("queued", "running") and "type" in document:
            return self.wait_job(document["name"])
        return document

    def wait_job(self, name: str) -> Any:
        pause_s = 0.01
        while (job := self.call("Job_Get", name=name))["state"] in ("queued", "running"):
            time.sleep(pause_s := min(2 * pause_s, 1))
        expect(job["state"] == "succeeded" and not job.get("failed"), job)
        return job

    # ---- Filling

    def count(self, kind: str) -> range:
        return range(self.size // USERS_FOR[kind])

    def fill(self) -> None:
        self.fill_directory()
        self.fill_compliance()
        self.fill_messages()
        self.fill_guests()

    def fill_directory(self) -> None:
        print(f"# filling the company of {self.size:,} users", flush=True)
        import_with_rosters(self.node, self.size, GROUP)
        self.node.add_users(*USERS)
        for part in itertools.batched(range(self.size), 500, strict=False):
            rows = (
                (
                    f"u{n}",
                    f"First{n}x",
                    f"Last{n}x",
                    f"u{n}@mail.test",
                    f"+1555{n:07}",
                    f"D{n // 20}",
                )
                for n in part
            )
            columns = "name first_name last_name mail telephone_number department"
            self.call("Bulk_UpdateListedUsers", **table(columns, rows))
        for n in self.count("team"):
            self.call("Team_Change", team=f"team{n}", joining=[f"u{20 * n + k}" for k in range(20)])
            self.call("Line_Create", name=f"{100000 + n}", users=[bare(f"u{n}")])
        for n in self.count("room"):
            options = {"name": f"Project {n}x", "listed": True}
            self.call(
                "Room_Create", room=f"p{n}", owner=f"u{n}", options=options, fields=[*options]
            )
        for room in (*ROOMS, WALLED_ROOM):
            self.call("Room_Create", room=room, owner=USERS[3] if room == WALLED_ROOM else ME)
        for n in range(20):
            self.call("Roster_Link", user=ME, contact=f"u{n}")

    def fill_compliance(self) -> None:
        self.call("Team_Change", team="traders", joining=["u19"])
        self.call("Team_Change", team="analysts", joining=["u39"])
        self.call("Wall_Add", name="wall", team="traders", otherTeam="analysts")
        self.call("Room_Affiliate", room=WALLED_ROOM, user="u39", affiliation="member")
        self.call("ContentRule_Create", name="tips", words=[FLAGGED_WORD])
        for n in self.count("case"):
            self.call("Hold_Place", caseName=f"case{n}", reason="a case", users=[f"u{100 + n}"])
            self.call("EndUser_Create", name=f"leaver{n}")
            self.call("User_Remove", user=f"leaver{n}")
            crossing = {"user": "u19", "room": WALLED_ROOM, "untilUs": until_us(1)}
            made = self.call("Crossing_Admit", reason="a deal", **crossing)
            self.call("Crossing_Revoke", id=made["id"])

    def fill_messages(self) -> None:
        """The rare word is in the same few messages at every size."""
        sentences.write(self.node.folder / "texts")
        texts = (self.node.folder / "texts").read_text().splitlines()
        texts = [text for text in texts if RARE_WORD not in text.lower()]
        with contextlib.closing(Office(self.node, texts, self.size)) as office:
            office.write(MESSAGES_EACH * self.size, ROOM_SHARE)
        wire = signed_in(self.node, COLLEAGUE)
        for n in self.count("review"):
            wire.message(bare(TRADER), f"{FLAGGED_WORD} {n}")
        occupant.entered(wire, ROOMS[0], COLLEAGUE)
        for n in range(10):
            wire.message(bare(ME), f"{RARE_WORD} {n}")
            occupant.say(wire, ROOMS[0], f"{RARE_WORD} {n}")
        sync(wire)
        wire.leave()

        def upload(name: str) -> None:
            owner = signed_in(self.node, name, has_presence=False)
            for _ in range(self.size // 8):
                uploads.upload(self.node, owner, b"plan")
            owner.leave()

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(upload, USERS[-4:]))

    def fill_guests(self) -> None:
        private = {"options": {"membersOnly": True}, "fields": ["members_only"]}
        for n in self.count("guest"):
            room = f"customer{n}@{occupant.SERVICE}"
            self.call("Room_Create", room=room, owner=f"u{40 + n}", **private)
            guests.admit(self.node, room, f"u{40 + n}", f"Customer {n}")
        self.call("Room_Create", room=MY_ROOM, owner=ME, **private)

    # ---- What a restart ends

    def leave_session(self, name: str) -> None:
        wire = Wire(self.node, True)
        wire.login(name, accounts.PASSWORD)
        wire.bind("desk")
        wire.enable()
        wire.send("<presence/>")
        sync(wire)
        wire.cut()

    def provision(self) -> None:
        """A SCIM source sees only its own users, so it gets some."""
        self.scim = Scim.added(self.node, "provider")
        for n in self.count("provisioned"):
            mail = [{"type": "work", "value": f"s{n}@mail.test"}]
            name = {"familyName": f"Hire{n}x"}
            self.scim.add_user(f"s{n}", externalId=f"s{n}", name=name, emails=mail)

    def open(self) -> None:
        """The sessions wait for their clients to resume, so they need no connection."""
        node = self.node
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(self.leave_session, accounts.names(len(self.count("session")))))
        self.provision()
        self.west = self.stack.enter_context(contextlib.closing(Server(name="west", pki=node.pki)))
        peer(node, self.west.start())
        wait_drained(node, LIMIT_S)
        add_app_user(node, "axl", "axl")
        add_app_user(node, "board", "presence-api")
        tokens.enable(node)
        self.call("Setting_Set", name=f"component.push.{DOMAIN}", value="x" * 32)
        self.call("Setting_Set", name="calls.secret", value="x" * 32)
        agent.set_password(node, ME, PASSWORD.format(ME))
        self.guest = guests.admit(node, MY_ROOM, ME, "Kim")
        index_files.wait_current(node, LIMIT_S)
