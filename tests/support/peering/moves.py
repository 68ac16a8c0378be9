# SPDX-License-Identifier: Apache-2.0
"""Users with long archives and large directories, and the state of moves between peers."""

import time

from server import DOMAIN
from telephony.provisioning import ctl_json
from wire import signed_in

PER_FILE = 50000


def archived_body(number):
    return f"Message {number} of a long conversation about the next release"


def give_archive(node, name, count):
    """Imports that many messages from one contact into an empty archive."""
    begun_s = int(time.time()) - count - 60
    file = node.folder / "archive.xml"
    for first in range(0, count, PER_FILE):
        results = "".join(
            "<result xmlns='urn:xmpp:mam:2'><forwarded xmlns='urn:xmpp:forward:0'>"
            "<delay xmlns='urn:xmpp:delay' "
            f"stamp='{time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(begun_s + n))}'/>"
            f"<message xmlns='jabber:client' from='friend@example.org/desk' to='{name}@{DOMAIN}' "
            f"type='chat' id='m{n}'><body>{archived_body(n)}</body></message></forwarded></result>"
            for n in range(first, min(first + PER_FILE, count))
        )
        file.write_text(
            f"<server-data xmlns='urn:xmpp:pie:0'><host jid='{DOMAIN}'><user name='{name}'>"
            f"<archive xmlns='urn:xmpp:pie:0#mam'>{results}</archive></user></host></server-data>"
        )
        node.ctl("user", "import", file, "--format", "xep0227", "--merge")


def insert_users(node, prefix, count):
    rows = "".join(
        f"{prefix}{n},First{n % 997},Last{n % 9973},{prefix}{n}@mail.test,+1 555 {n:07}\n"
        for n in range(count)
    )
    file = node.folder / "people.csv"
    file.write_text("USER ID,FIRST NAME,LAST NAME,MAIL ID,TELEPHONE NUMBER\n" + rows)
    node.ctl("bulk", "insert", file)


def move_of(node, name):
    """The user's row of `peer moves`, or {}."""
    moves = ctl_json(node, "peer", "moves")["moves"]
    return next((move for move in moves if move["user"] == f"{name}@{DOMAIN}"), {})


def arriving(node, name):
    """A client that has yet to read what its initial presence brings."""
    wire = signed_in(node, name, has_presence=False)
    wire.send("<presence/>")
    return wire
