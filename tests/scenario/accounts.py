#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Accounts as their users find, make, remove and move them: search (XEP-0055), registration
(XEP-0077), and the portable format of XMPP servers (XEP-0227)."""
import asyncio
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import slixperson
from cases import case, expect, wait_for
from people import bare, befriend, close, condition, online, people, server
from portable import scram
from server import DOMAIN, Server
from slixperson import Client
from wire import CLIENT, SASL, Wire, show, signed_in

SEARCH = "jabber:iq:search"
REGISTER = "jabber:iq:register"
FEATURE = "{http://jabber.org/features/iq-register}register"
X = "{jabber:x:data}"


# ---- Search -------------------------------------------------------------------------------


def introduce(name, card):
    wire = online(name)
    answer = wire.ask(f"<vCard xmlns='vcard-temp'>{card}</vCard>", "set")
    expect(answer.get("type") == "result", show(answer))
    return wire


def found(wire, inner):
    answer = wire.ask(f"<query xmlns='{SEARCH}'>{inner}</query>", "set", DOMAIN)
    expect(answer.get("type") == "result", show(answer))
    return {item.get("jid"): item.findtext(f"{{{SEARCH}}}name")
            for item in answer.iter(f"{{{SEARCH}}}item")}


@case
def people_are_found():
    anna, bert, seeker = people("anna", "bert", "seeker")
    word = anna[-6:]
    cards = [introduce(anna, f"<FN>Anna Zo{word}</FN>"),
             introduce(bert, f"<FN>Bert Zo{word}</FN><NICKNAME>B{word}</NICKNAME>")]
    wire = online(seeker)
    expect(found(wire, f"<last>zO{word}</last>") ==
           {bare(anna): f"Anna Zo{word}", bare(bert): f"Bert Zo{word}"}, "by family name")
    expect(list(found(wire, f"<last>Zo{word}</last><first>ann</first>")) == [bare(anna)],
           "by both names")
    expect(list(found(wire, f"<nick>b{word}*</nick>")) == [bare(bert)], "by nickname")
    expect(list(found(wire, f"<user>{seeker}</user>")) == [bare(seeker)], "by account")
    everybody = wire.ask(f"<query xmlns='{SEARCH}'/>", "set", DOMAIN)
    expect(condition(everybody) == "not-acceptable", "everybody was listed")
    for one in (*cards, wire):
        one.leave()


@case
def searching_is_limited():
    one, _ = people("one", "other")
    wire = online(one)
    expect(len(found(wire, "<user>o</user>")) > 1, "one of them is not found")
    server().ctl("setting", "set", "search.results_max", "1")
    expect(len(found(wire, "<user>o</user>")) == 1, "more than allowed")
    server().ctl("setting", "set", "search.allowed", "admins")
    refused = wire.ask(f"<query xmlns='{SEARCH}'><user>o</user></query>", "set", DOMAIN)
    expect(condition(refused) == "forbidden", show(refused))
    server().ctl("user", "role", one, "viewer")
    found(wire, "<user>o</user>")
    server().ctl("setting", "set", "search.allowed", "--default")
    server().ctl("setting", "set", "search.results_max", "--default")
    wire.leave()


@case
def search_by_a_client_library():
    async def story():
        slixperson.the_server = server()
        name, = people("finder")
        client = Client(name)
        client.register_plugin("xep_0055")
        await client.enter()
        iq = client.make_iq_get(ito=DOMAIN)
        iq.enable("search")
        form = (await iq.send())["search"]["form"]
        expect("nick" in form.get_fields(), form)
        iq = client.make_iq_set(ito=DOMAIN)
        iq["search"]["form"]["type"] = "submit"
        iq["search"]["form"].add_field(var="user", value=name)
        items = (await iq.send())["search"]["form"]["items"]
        expect([item["jid"] for item in items] == [bare(name)], items)
        await client.leave()

    asyncio.run(story())


# ---- Registration ---------------------------------------------------------------------------


def stranger():
    wire = Wire(server(), is_direct=True)
    wire.open()
    return wire, wire.features()


def register(wire, name, password="4 owls fly"):
    return wire.ask(f"<query xmlns='{REGISTER}'><username>{name}</username>"
                    f"<password>{password}</password></query>", "set")


@case
def strangers_stay_out():
    wire, features = stranger()
    expect(features.find(FEATURE) is None, "registration is offered")
    wire.send(f"<iq type='get' id='r'><query xmlns='{REGISTER}'/></iq>")
    expect("error" in wire.next().tag, "a stranger is answered")
    wire.cut()


@case
def a_stranger_makes_an_account():
    taken, = people("taken")
    server().ctl("setting", "set", "registration.enabled", "true")
    server().ctl("setting", "set", "registration.per_hour", "5")
    wait_for("the feature", lambda: stranger()[1].find(FEATURE) is not None)
    wire, _ = stranger()
    expect(wire.ask(f"<query xmlns='{REGISTER}'/>").find(".//{%s}password" % REGISTER) is not None,
           "no form")
    new = "new" + taken
    expect(condition(register(wire, taken)) == "conflict", "somebody else's account")
    expect(condition(register(wire, "Admin")) == "not-allowed", "a reserved name")
    expect(register(wire, new).get("type") == "result", "no account")
    expect(wire.plain(new, "4 owls fly").tag == SASL + "success", "it cannot sign in on the same stream")
    wire.cut()
    server().ctl("setting", "set", "registration.per_hour", "1")
    wire, _ = stranger()
    answers = [condition(register(wire, f"{new}{i}")) for i in range(2)]
    expect("resource-constraint" in answers, "as many as one likes", answers)
    wire.cut()
    server().ctl("setting", "set", "registration.enabled", "--default")
    server().ctl("setting", "set", "registration.per_hour", "--default")


@case
def registration_by_a_client_library():
    async def story():
        slixperson.the_server = server()
        name, = people("slix")
        client = Client("new" + name)
        client._always_send_everything = True  # else 1.8 holds back even what makes its account
        made = asyncio.get_running_loop().create_future()

        async def fill_in(form):
            iq = client.make_iq_set()
            iq["register"]["username"] = client.boundjid.user
            iq["register"]["password"] = client.password
            made.set_result(await iq.send())

        client.add_event_handler("register", fill_in)
        await client.enter()
        expect(made.done(), "it signed in without an account")
        await client.leave()

    server().ctl("setting", "set", "registration.enabled", "true")
    server().ctl("setting", "set", "registration.per_hour", "100")
    wait_for("the feature", lambda: stranger()[1].find(FEATURE) is not None)
    asyncio.run(story())
    server().ctl("setting", "set", "registration.enabled", "--default")
    server().ctl("setting", "set", "registration.per_hour", "--default")


@case
def an_account_is_removed_by_its_user():
    name, = people("leaving")
    wire = online(name)
    removal = f"<query xmlns='{REGISTER}'><remove/></query>"
    expect(condition(wire.ask(removal, "set")) == "not-allowed", "it is not allowed yet")
    server().ctl("setting", "set", "registration.removal", "true")
    wire.send(f"<iq type='set' id='bye'>{removal}</iq>")
    wait_for("the end", lambda: server().ctl("user", "show", name, may_fail=True).returncode == 1)
    server().ctl("setting", "set", "registration.removal", "--default")
    wire.cut()


# ---- From server to server ------------------------------------------------------------------


def story_of(name, other):
    """Somebody with something of each kind."""
    wire = online(name)
    for payload in ("<vCard xmlns='vcard-temp'><FN>Mover</FN></vCard>",
                    "<query xmlns='jabber:iq:private'><notes xmlns='urn:notes'>n</notes></query>",
                    "<pubsub xmlns='http://jabber.org/protocol/pubsub'><publish node='urn:tune'>"
                    "<item id='1'><tune xmlns='urn:tune'>la</tune></item></publish></pubsub>",
                    f"<block xmlns='urn:xmpp:blocking'><item jid='spam.example'/></block>"):
        answer = wire.ask(payload, "set")
        expect(answer.get("type") == "result", show(answer))
    wire.message(bare(other), "first")
    wire.message(bare(other), "second")
    wire.ask("<ping xmlns='urn:xmpp:ping'/>")
    wire.leave()


def all_of(where, name):
    """What a client finds there."""
    wire = signed_in(where, name, has_presence=False)
    asked = [show(wire.ask(payload)) for payload in
             ("<vCard xmlns='vcard-temp'/>",
              "<query xmlns='jabber:iq:private'><notes xmlns='urn:notes'/></query>",
              "<pubsub xmlns='http://jabber.org/protocol/pubsub'><items node='urn:tune'/></pubsub>",
              "<blocklist xmlns='urn:xmpp:blocking'/>", "<query xmlns='jabber:iq:roster'/>")]
    bodies = [m.findtext(CLIENT + "body") for _, m in wire.archive()]
    wire.leave()
    return asked, bodies


@case
def users_move_to_another_server():
    name, other = people("mover", "friend")
    befriend(name, other)
    story_of(name, other)
    wait_for("the messages", lambda: all_of(server(), other)[1] == ["first", "second"])
    file = server().folder / "users.xml"
    server().ctl("user", "export", str(file), name, other)
    expect(file.stat().st_mode & 0o077 == 0, "others may read the credentials")
    second = Server(name="n2").start()
    try:
        told = second.ctl("user", "import", str(file), "--format", "xep0227").stdout
        expect("2 users" in told and " 0 refused" in told, told)
        asked, bodies = all_of(second, name)  # with the old password
        for word, answer in zip(("Mover", "urn:notes", "la</", "spam.example", bare(other)), asked):
            expect(word in answer, word, "is not in", answer)
        expect(bodies == ["first", "second"], bodies)
        reader = signed_in(second, other, has_presence=False)
        reader.send("<presence/>")
        for text in ("first", "second"):
            message = reader.wait_message(text)
            expect(message.find("{urn:xmpp:delay}delay") is not None, show(message))
        reader.leave()
        again = second.ctl("user", "import", str(file), "--format", "xep0227", may_fail=True)
        expect(again.returncode == 1 and "already" in again.stderr, again.stderr)
    finally:
        second.close()


@case
def files_of_other_servers():
    """One file with hashed passwords, and one in pieces with passwords in the clear."""
    mark, = people("m")
    folder = server().folder / "others"
    folder.mkdir()
    (folder / "hashed.xml").write_text(
        "<?xml version='1.0'?>\n<server-data xmlns='urn:xmpp:pie:0'>\n"
        f"<host jid='{DOMAIN}'>\n <user name='p{mark}'>{scram('pw')}"
        "<query xmlns='jabber:iq:roster'><item jid='far@away.example' subscription='both' name='F'>"
        "<group>G</group></item></query>"
        "<offline-messages><message xmlns='jabber:client' type='chat' from='far@away.example/r' "
        f"to='p{mark}@{DOMAIN}'><body>waited</body><delay xmlns='urn:xmpp:delay' "
        "stamp='2024-01-02T03:04:05Z'/></message></offline-messages>"
        "<what xmlns='urn:nobody:knows'/></user></host></server-data>")
    (folder / "split.xml").write_text(
        "<server-data xmlns='urn:xmpp:pie:0' xmlns:xi='http://www.w3.org/2001/XInclude'>"
        "<xi:include href='host.xml'/></server-data>")
    (folder / "host.xml").write_text(
        f"<host xmlns='urn:xmpp:pie:0' xmlns:xi='http://www.w3.org/2001/XInclude' jid='{DOMAIN}'>"
        "<xi:include href='users/one.xml'/></host>")
    (folder / "users").mkdir()
    (folder / "users" / "one.xml").write_text(
        f"<user xmlns='urn:xmpp:pie:0' name='e{mark}' password='clear'>"
        "<query xmlns='jabber:iq:privacy'><default name='b'/><list name='b'><item type='jid' "
        "value='bad@away.example' action='deny' order='1'/></list></query></user>")
    told = server().ctl("user", "import", str(folder / "hashed.xml"), "--format", "xep0227",
                        may_fail=True)
    expect(told.returncode == 1 and "what" in told.stderr and "1 users" in told.stdout, told.stdout, told.stderr)
    split = folder / "users" / ".." / "split.xml"  # where it lies is the administrator's choice
    server().ctl("user", "import", str(split), "--format", "xep0227")
    (folder / "sly.xml").write_text(
        "<server-data xmlns='urn:xmpp:pie:0' xmlns:xi='http://www.w3.org/2001/XInclude'>"
        "<xi:include href='users/../../sly.xml'/></server-data>")
    told = server().ctl("user", "import", str(folder / "sly.xml"), "--format", "xep0227",
                        may_fail=True)
    expect(told.returncode == 1 and "is not allowed" in told.stderr, told.returncode, told.stderr)

    wire = Wire(server(), is_direct=True)
    wire.login(f"p{mark}", "pw")
    wire.bind()
    roster = wire.ask("<query xmlns='jabber:iq:roster'/>")
    expect("far@away.example" in show(roster) and "both" in show(roster), show(roster))
    wire.send("<presence/>")
    wire.wait_message("waited")
    wire.leave()
    wire = Wire(server(), is_direct=True)
    wire.login(f"e{mark}", "clear")
    wire.bind()
    expect("bad@away.example" in show(wire.ask("<blocklist xmlns='urn:xmpp:blocking'/>")),
           "the block list is empty")
    wire.leave()


if __name__ == "__main__":
    sys.exit(cases.main(close))
