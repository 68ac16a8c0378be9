# SPDX-License-Identifier: Apache-2.0
"""The clusters that earlier releases have stored, in tests/scenario/release/stored/NAME.tar.xz.

An archive has the data directories n1 to n3 after a kill, and facts.json with what the release
itself answered. One that is named only by its release also has a backup. stored_save.py makes them.
The nodes always have the same addresses, and their clocks begin at a fixed date, so no
certificate or retention period ever ends.
"""

import contextlib
import io
import json
import tarfile
import tempfile
import time
from pathlib import Path

from messages import uploads
from occupant import ADMIN, DATA, MUC, SERVICE, entered
from server import DOMAIN, ROOT, Cluster, make_certificate
from tools.folder_lock import locked_folder
from wire import CLIENT, MAM, Wire, can_sign_in

FOLDER = ROOT / "tests/scenario/release/stored"
SAVED_S = 1_764_547_200  # 2025-12-01
LIMIT_S = 90
PASSWORD = "7 stored owls in a barn"
PASSPHRASE = "a long enough passphrase\n"
USERS = ("alice", "bob", "carol")  # carol is never available, so her messages wait
OTHER_NAMES = ("disabled", "removed", "maiden", "married")
ROOM = f"crew@{SERVICE}"
SETTINGS = {"upload.keep_days": "45", "archive.days": "3000"}
PEP_NODE = "urn:example:stored"


@contextlib.contextmanager
def cluster_at(number, clock_s):
    """Three nodes that have not been started. free_address() never gives their addresses."""
    with (
        locked_folder(Path(tempfile.gettempdir()) / f"stored-cluster-{number}"),
        contextlib.closing(Cluster(0, has_clock=True)) as cluster,
    ):
        for host in (1, 2, 3):
            node = cluster.fresh()
            node.address = f"127.63.{number}.{host}"
            names = f"subjectAltName=DNS:{DOMAIN},DNS:upload.{DOMAIN},IP:{node.address}"
            make_certificate(node.pki, node.name, f"/CN={node.name}.{DOMAIN}", names)
            node.write_config()
        set_clocks(cluster.nodes, clock_s)
        yield cluster


def read_archive(name):
    with tarfile.open(FOLDER / f"{name}.tar.xz") as archive:
        return {member.name: archive.extractfile(member).read() for member in archive}


def unpack(files, prefix, folder):
    for name, content in files.items():
        if name.startswith(prefix):
            path = folder / name.removeprefix(prefix)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch(0o600)
            path.write_bytes(content)


def files_of(node):
    data = node.folder / "data"
    paths = (path for path in data.rglob("*") if path.is_file())
    return {f"{node.name}/{path.relative_to(data)}": path.read_bytes() for path in paths}


def write_archive(name, files):
    """Without owners and times. RocksDB's text logs describe the machine, so they are left out."""
    with tarfile.open(FOLDER / f"{name}.tar.xz", "w:xz", preset=9) as archive:
        for path, content in sorted(files.items()):
            if not path.rpartition("/")[2].startswith("LOG"):
                member = tarfile.TarInfo(path)
                member.size, member.mode = len(content), 0o600
                archive.addfile(member, io.BytesIO(content))


def set_clocks(nodes, clock_s):
    offset_s = clock_s - int(time.time())
    for node in nodes:
        node.turn_clock(offset_s)


def passphrase_options(node):
    (node.folder / "passphrase").write_text(PASSPHRASE)
    return "--passphrase-file", node.folder / "passphrase"


def log_in(node, user):
    wire = Wire(node, is_direct=True)
    wire.login(user, PASSWORD)
    wire.bind()
    return wire


def applied_index(node):
    rows = node.status()["nodes"]
    return next(int(row["appliedIndex"]) for row in rows if row["name"] == node.name)


def data_of_user(node, user):
    wire = log_in(node, user)
    roster = wire.ask("<query xmlns='jabber:iq:roster'/>").iter("{jabber:iq:roster}item")
    blocked = wire.ask("<blocklist xmlns='urn:xmpp:blocking'/>").iter("{urn:xmpp:blocking}item")
    private = "<query xmlns='jabber:iq:private'><note xmlns='urn:example:note'/></query>"
    items = f"<pubsub xmlns='http://jabber.org/protocol/pubsub'><items node='{PEP_NODE}'/></pubsub>"
    data = {
        "roster": {
            item.get("jid"): [item.get("subscription"), item.get("name"), [g.text for g in item]]
            for item in roster
        },
        "blocked": sorted(item.get("jid") for item in blocked),
        "vcard": wire.ask("<vCard xmlns='vcard-temp'/>").findtext(".//{vcard-temp}DESC"),
        "private": wire.ask(private).findtext(".//{urn:example:note}note") or None,
        "pep": wire.ask(items).findtext(".//{urn:example:note}note"),
        "archive": [
            [number, message.get("from"), message.findtext(CLIENT + "body")]
            for number, message in wire.archive()
        ],
    }
    wire.leave()
    return data


def data_of_room(node):
    wire = log_in(node, "alice")
    form = wire.ask(f"<query xmlns='{MUC}#owner'/>", to=ROOM)
    options = {f.get("var"): f.findtext(DATA + "value") for f in form.iter(DATA + "field")}
    data = {
        name: options[f"muc#roomconfig_{name}"]
        for name in ("roomname", "persistentroom", "membersonly", "whois")
    }
    for kind in ("owner", "admin", "member", "outcast"):
        query = f"<query xmlns='{MUC}#admin'><item affiliation='{kind}'/></query>"
        data[kind] = sorted(i.get("jid") for i in wire.ask(query, to=ROOM).iter(ADMIN + "item"))
    data["subject"] = entered(wire, ROOM, "reader").subject
    data["archive"] = []

    def is_end(element):
        result = element.find(MAM + "result")
        if result is not None and (body := result.findtext(f".//{CLIENT}body")):
            data["archive"].append([result.get("id"), body])
        return element.get("id") == "history"

    wire.send(f"<iq type='set' id='history' to='{ROOM}'><query xmlns='urn:xmpp:mam:2'/></iq>")
    wire.until(is_end)
    wire.leave()
    return data


def contents(node, urls):
    """What users and administrators see, in a form that is the same for all releases."""

    def setting(name):
        return json.loads(node.ctl("setting", "get", name, "-o", "json").stdout)["value"]

    team = node.ctl("team", "show", "deck").stdout
    return {
        "logins": [name for name in USERS + OTHER_NAMES if can_sign_in(node, name, PASSWORD)],
        **{user: data_of_user(node, user) for user in USERS},
        "room": data_of_room(node),
        "team": [user for user in USERS if f"{user}@{DOMAIN}" in team],
        "settings": {name: setting(name) for name in SETTINGS},
        "uploads": {url: uploads.transfer(node, "GET", url)[1].decode() for url in urls},
    }
