# SPDX-License-Identifier: Apache-2.0
"""The tables of the external database of Cisco IM and Presence, and rows for them."""

import datetime
import re
from xml.sax.saxutils import escape

ROOM_SERVICE = "conference-2-StandAloneCluster1a2b3.example.com"
TEXTS = """body_len int NOT NULL, message_len int NOT NULL, body_string varchar(4000),
  message_string varchar(4000), body_text text, message_text text"""
# The columns are those of the Database Setup Guide for the IM and Presence Service, Release 15.
SCHEMA = f"""
CREATE TABLE tc_rooms (room_jid varchar(3071) PRIMARY KEY, creator_jid varchar(3071) NOT NULL,
  subject varchar(255) NOT NULL, type varchar(32) NOT NULL, config text NOT NULL,
  spacket text NOT NULL, start_msg_id bigint NOT NULL, next_msg_id bigint NOT NULL);
CREATE TABLE tc_users (room_jid varchar(3071) NOT NULL, real_jid varchar(3071) NOT NULL,
  role varchar(32) NOT NULL, affiliation varchar(32) NOT NULL, nick_jid varchar(3071) NOT NULL,
  reason varchar(255) NOT NULL, initiator_jid varchar(3071) NOT NULL);
CREATE TABLE tc_messages (msg_id bigint NOT NULL, room_jid varchar(3071) NOT NULL,
  stamp timestamp NOT NULL, msg text NOT NULL);
CREATE TABLE tc_timelog (real_jid varchar(3071) NOT NULL, nick_jid varchar(3071) NOT NULL,
  direction varchar(1) NOT NULL, stamp timestamp NOT NULL);
CREATE TABLE aft_log (aft_index bigint PRIMARY KEY, jid varchar(3071) NOT NULL,
  to_jid varchar(3071) NOT NULL, method varchar(63) NOT NULL, filename varchar(511) NOT NULL,
  real_filename varchar(511) NOT NULL, file_type varchar(10) NOT NULL,
  chat_type varchar(10) NOT NULL, file_server varchar(511) NOT NULL,
  file_path varchar(511) NOT NULL, filesize bigint NOT NULL, bytes_transferred bigint NOT NULL,
  timestampvalue timestamp NOT NULL);
CREATE TABLE tc_msgarchive (msg_id bigint NOT NULL, to_jid varchar(3071) NOT NULL,
  from_jid varchar(3071) NOT NULL, nick_jid varchar(3071) NOT NULL, sent_date timestamp NOT NULL,
  msg_type varchar(1) NOT NULL, {TEXTS}, subject varchar(255));
CREATE TABLE jm (to_jid varchar(3071) NOT NULL, from_jid varchar(3071) NOT NULL,
  sent_date timestamp NOT NULL, subject varchar(128), thread_id varchar(128),
  msg_type varchar(1) NOT NULL, direction varchar(1) NOT NULL, {TEXTS},
  history_flag varchar(1) NOT NULL);
"""
TABLES = ("tc_rooms", "tc_users", "tc_messages", "tc_msgarchive", "jm")
STRING_MAX = 4000


def columns(table):
    definition = SCHEMA.partition(f"TABLE {table} ")[2].partition(";")[0]
    return re.findall(r"[(,]\s*([a-z_]+) ", definition)


def stanza(sender, recipient, text, kind="chat", name=""):
    identity = f" id='{name}'" if name else ""
    active = "<active xmlns='http://jabber.org/protocol/chatstates'/>"
    body = f"<body>{escape(text)}</body>" if text else ""
    head = f"from='{sender}'{identity} to='{recipient}' type='{kind}' xml:lang='en'"
    return f"<message {head}>{body}{active}</message>"


def texts(text, xml):
    """A long value is in the second column of its pair."""
    short = [value if len(value) <= STRING_MAX else "" for value in (text, xml)]
    long = [value if len(value) > STRING_MAX else None for value in (text, xml)]
    return (len(text), len(xml), *short, *long)


def chat_row(when, parties, text, name="", direction="I"):
    sender, recipient = parties
    xml = stanza(sender, recipient, text, name=name)
    return (recipient, sender, when, None, None, "c", direction, *texts(text, xml), "N")


def group_rows(when, room, sender, occupants, text, name):
    """jm's rows of a room's message: the sender's, and a copy for each occupant."""
    nick = f"{room}/{sender.partition('@')[0].title()}"
    ways = [(f"{sender}/jabber", room, "I"), *((nick, f"{to}/jabber", "O") for to in occupants)]
    return [
        (to, by, when, None, None, "g", way,
         *texts(text, stanza(by, to, text, "groupchat", name)), "N")
        for by, to, way in ways
    ]  # fmt: skip


def room_row(room, creator, subject, kind="persistent", **options):
    fields = "".join(
        f"<field var='muc#roomconfig_{name}'><value>{escape(str(value))}</value></field>"
        for name, value in options.items()
    )
    form = f"<x xmlns='jabber:x:data' type='submit'>{fields}</x>" if options else ""
    packet = (
        f"<message from='{room}/Founder' type='groupchat'><subject>{escape(subject)}</subject>"
        "</message>"
    )
    return (room, creator, subject[:255], kind, form, packet if subject else "", 0, 0)


def member_row(room, user, affiliation, role="none"):
    return (room, user, role, affiliation, f"{room}/{user.partition('@')[0].title()}", "", "")


def room_message_row(number, when, room, sender, text):
    occupant = f"{room}/{sender.partition('@')[0].title()}"
    xml = stanza(sender, room, text, "groupchat", f"g{number}")
    return (number, room, sender, occupant, when, "g", *texts(text, xml), None)


def copy_text(row):
    """A line of COPY's text format."""
    escapes = str.maketrans({"\\": "\\\\", "\t": "\\t", "\n": "\\n", "\r": "\\r"})
    return "\t".join("\\N" if v is None else str(v).translate(escapes) for v in row) + "\n"


def as_of_now():
    """The option of `migrate cisco` for files that were dumped just now."""
    return "--as-of", datetime.datetime.now(datetime.UTC).isoformat()
