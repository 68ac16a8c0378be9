#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Who wants in without a right to, or as somebody else. A case begins with its class in
docs/reference/protocol/hostile.md."""
import base64
import pathlib
import socket
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from attack import DOORS, close, healthy, newcomer, refused, server
from cases import case, expect, wait_for
from people import condition
from server import DOMAIN, PASSWORD
from trial import socket_count
from wire import SASL, SM, Ended, Wire, show, signed_in

SASL2 = "{urn:xmpp:sasl:2}"
TRIES = 24  # of each name, to learn from the time they take
FREE = 4    # wrong passwords of one name from one address that nothing slows down


def encoded(text):
    return base64.b64encode(text if isinstance(text, bytes) else text.encode()).decode()


def by_sasl2(wire, user, password="wrong"):
    text = encoded(f"\0{user}\0{password}")
    wire.send(f"<authenticate xmlns='{SASL2[1:-1]}' mechanism='PLAIN'><initial-response>{text}"
              "</initial-response></authenticate>")
    return wire.next()


def begin(wire, mechanism, text):
    """The answer to the first word of a sign-in."""
    wire.send(f"<auth xmlns='{SASL[1:-1]}' mechanism='{mechanism}'>{text}</auth>")
    return wire.next()


# ---- S7: as somebody else, or as nobody


@case
def s7_stanza_without_a_name():
    """Before sign-in, and before a resource is bound."""
    for door in DOORS:
        for is_signed_in in (False, True):
            wire = door(server(), is_direct=True)
            if is_signed_in:
                wire.login("eve")
            else:
                wire.open()
                wire.features()
            wire.send(f"<message to='bob@{DOMAIN}'><body>hi</body></message>")
            refused(wire, "not-authorized")


@case
def s7_other_host_after_sign_in():
    """Signed in at one host, restarted at another (CVE-2018-10847)."""
    wire = newcomer(Wire)
    expect(wire.plain("eve").tag == SASL + "success", "sign-in failed")
    wire.open(to="other.test")
    refused(wire, "host-unknown", "not-authorized", "invalid-from")


@case
def s7_wrong_credentials():
    """A wrong password, no such user, no proof at all: one answer, the stream goes on."""
    for door in DOORS:
        wire = newcomer(door)
        for user, password in (("eve", "wrong"), ("nobody", "x")):
            answer = wire.plain(user, password)
            expect(answer.tag == SASL + "failure", show(answer))
            expect(answer[0].tag == SASL + "not-authorized", show(answer))
        for mechanism, text, wanted in (("ANONYMOUS", "", "invalid-mechanism"),
                                        ("EXTERNAL", "=", "invalid-mechanism"),
                                        ("PLAIN", "%%%", "incorrect-encoding")):
            answer = begin(wire, mechanism, text)
            expect(answer.find(SASL + wanted) is not None, show(answer))
        expect(wire.plain("eve").tag == SASL + "success", "a right password after wrong ones")


@case
def s7_other_identity():
    """Signs in as eve, asks to be alice: in the old profile and in the new one."""
    for door in DOORS:
        wire = newcomer(door)
        answer = wire.plain("eve", authzid=f"alice@{DOMAIN}")
        expect(answer.find(SASL + "invalid-authzid") is not None, show(answer))
        answer = begin(wire, "SCRAM-SHA-256", encoded(f"n,a=alice@{DOMAIN},n=eve,r=0123456789"))
        expect(answer.tag == SASL + "failure", show(answer))

    wire = Wire(server(), is_direct=True)
    wire.open(sender=f"alice@{DOMAIN}")
    wire.features()
    answer = by_sasl2(wire, "eve", PASSWORD.format("eve"))
    expect(answer.tag == SASL2 + "failure", show(answer))


@case
def s7_resume_of_another():
    """Others know alice's resumption id; it is of no use to them, whichever thread has them."""
    thieves = [f"thief{i}" for i in range(6)]
    server().add_users(*thieves)
    alice = signed_in(server(), "alice")
    alice.enable()
    alice.cut()
    for door, name in [(door, "eve") for door in DOORS] + [(Wire, name) for name in thieves]:
        thief = door(server(), is_direct=True)
        thief.login(name)
        answer = thief.resume(alice.sm_id, 0)
        expect(answer.tag == SM + "failed", name, show(answer))
    again = Wire(server(), is_direct=True)
    again.login("alice")
    answer = again.resume(alice.sm_id, alice.received)
    expect(answer.tag == SM + "resumed", show(answer))
    again.leave()


# ---- S14: who tries, and who wants to know whom there is to try


class Afar:
    """The server, seen from another address of this machine."""

    def __init__(self, number):
        self.address = f"127.66.{number // 250}.{number % 250 + 1}"

    def connect(self, port, limit_s):
        return socket.create_connection((server().address, port), limit_s, (self.address, 0))

    def __getattr__(self, name):
        return getattr(server(), name)


def cpu_ms():
    """What all threads of the node have worked: finer than ticks, blind to what else runs here."""
    return time.clock_gettime(~server().process.pid << 3 | 2) * 1000  # clock_getcpuclockid(3)


def settled_cpu_ms():
    """After the work that follows an answer, which would otherwise count for the next request."""
    def is_idle():
        before = cpu_ms()
        time.sleep(0.002)
        return cpu_ms() == before
    cases.wait_for("idle node", is_idle, 60)
    return cpu_ms()


def by_plain(wire, user):
    return wire.plain(user, "wrong")


def by_scram(wire, user):
    """Everything but what is random each time."""
    first = begin(wire, "SCRAM-SHA-256", encoded(f"n,,n={user},r=0123456789"))
    said = dict(f.split("=", 1) for f in base64.b64decode(first.text).decode().split(","))
    proof = encoded(f"c=biws,r={said['r']},p={encoded(bytes(32))}")
    wire.send(f"<response xmlns='{SASL[1:-1]}'>{proof}</response>")
    return [first.tag, sorted(said), len(said["r"]), len(said["s"]), said["i"], show(wire.next())]


def by_token(wire, user):
    wire.send(f"<authenticate xmlns='{SASL2[1:-1]}' mechanism='HT-SHA-256-NONE'><initial-response>"
              f"{encoded(user.encode() + bytes(33))}</initial-response><user-agent id='{user}'/>"
              "<fast xmlns='urn:xmpp:fast:0'/></authenticate>")
    return wire.next()


@case
def failed_logins_reveal_no_account():
    for number, way in enumerate((by_plain, by_scram, by_sasl2, by_token), 200):
        answers = []
        for name in ("alice", "nobody"):
            wire = Wire(Afar(number), is_direct=True)
            wire.open()
            wire.features()
            answer = way(wire, name)
            answers.append(answer if way is by_scram else show(answer))
            wire.cut()
        expect(answers[0] == answers[1], way.__name__, answers)


@case
def s14_known_and_unknown():
    """Who there is cannot be learned at the door: answers and work are the same for all names."""
    afar = 0
    for way in (by_plain, by_scram, by_sasl2, by_token):
        work, answers = {"alice": [], "nobody": []}, {"alice": set(), "nobody": set()}
        tries = TRIES * (4 if way in (by_scram, by_token) else 1)  # these take a millisecond
        for _ in range(tries // FREE):
            afar += 1
            wires = {name: Wire(Afar(afar), is_direct=True) for name in work}
            for name, wire in wires.items():
                wire.open()
                wire.features()
            for _ in range(FREE):
                # The first request after a handshake costs more, so the names take turns.
                for name, wire in sorted(wires.items(), reverse=afar % 2):
                    before = settled_cpu_ms()
                    answer = way(wire, name)
                    answers[name].add(str(answer) if way is by_scram else show(answer))
                    work[name].append(settled_cpu_ms() - before)
            for wire in wires.values():
                wire.cut()
        expect(answers["alice"] == answers["nobody"] and len(answers["alice"]) == 1, answers)
        known, unknown = (sorted(work[n])[tries // 2] for n in ("alice", "nobody"))
        print(f"# {way.__name__}: {known:.2f} ms of work for who exists, {unknown:.2f} ms for who "
              "does not", flush=True)
        expect(abs(known - unknown) < 0.3 * max(known, unknown) + 0.1, way.__name__, "tells them apart")


@case
def s14_salts_stay():
    """Who does not exist has one salt, as if he had a password."""
    salts = set()
    for _ in range(3):
        wire = newcomer(Wire)
        first = begin(wire, "SCRAM-SHA-256", encoded("n,,n=phantom,r=0123456789"))
        salts.add(base64.b64decode(first.text).decode().split(",")[1])
        wire.cut()
    expect(len(salts) == 1, salts)


def guess(wire):
    text = encoded("\0alice\0x")
    wire.send(f"<auth xmlns='{SASL[1:-1]}' mechanism='PLAIN'>{text}</auth>")


@case
def s14_guessing():
    """Ten connections find out no more than one: after a few wrong passwords each try waits for those
    before it, or is put off. The user is served elsewhere."""
    wires = [Wire(Afar(9000), is_direct=True) for _ in range(10)]
    for wire in wires:
        wire.open()
        wire.features()
        guess(wire)
    begun, told = time.monotonic(), []
    while wires and time.monotonic() - begun < 5:
        for wire in list(wires):
            try:
                why = wire.next(0.05)[0].tag.rpartition("}")[2]
                if why == "policy-violation":  # too many tries on one stream
                    wires.remove(wire)
                    continue
                told.append(why)
                guess(wire)
            except socket.timeout:
                pass
            except (AssertionError, OSError, Ended):
                wires.remove(wire)
    checked = told.count("not-authorized")
    print(f"# {checked} wrong passwords checked in 5 s, {len(told) - checked} put off", flush=True)
    expect(checked < 30 and set(told) <= {"not-authorized", "temporary-auth-failure"}, told)
    expect(newcomer(Wire).plain("alice").tag == SASL + "success", "alice is locked out")


def register(door, name):
    """A stranger's wish for an account: what comes of it; "" where none is offered."""
    wire = door(Afar(3000), is_direct=True)
    wire.open()
    seen = ""
    if wire.features().find("{http://jabber.org/features/iq-register}register") is not None:
        seen = condition(wire.ask(f"<query xmlns='jabber:iq:register'><username>{name}</username>"
                                  "<password>4 owls fly</password></query>", "set"))
    wire.cut()
    return seen


@case
def s14_accounts_by_the_dozen():
    """Where strangers may make accounts, one address may try as often as `registration.per_hour` says,
    through all doors together: so it learns of no more names whether they are taken (XEP-0077)."""
    allowed = 5
    for name, value in (("per_hour", allowed), ("enabled", "true")):
        server().ctl("setting", "set", f"registration.{name}", str(value))
    told = [wait_for("registration", lambda: register(Wire, "alice"))]
    for turn in range(12):
        told.append(register(DOORS[turn % 3], "alice" if turn % 2 else f"new{turn}"))
    server().ctl("setting", "set", "registration.enabled", "--default")
    expect(set(told[:allowed]) == {"conflict", "iq result"}, told)
    expect(set(told[allowed:]) == {"resource-constraint"}, told)


@case
def s14_half_a_sign_in():
    """Ends in the middle of everything: nothing is left behind."""
    healthy()
    before = socket_count(server())
    for turn in range(30):
        for door in DOORS[:2]:  # BOSH gives 30 s to come back
            wire = door(Afar(2000 + turn), is_direct=True)
            wire.open()
            wire.features()
            if turn % 3 == 1:
                guess(wire)
            elif turn % 3 == 2:
                begin(wire, "SCRAM-SHA-1", encoded("n,,n=alice,r=0123456789"))
            wire.cut()
    wait_for("end of their files", lambda: socket_count(server()) <= before + 5, 30)
    healthy()


if __name__ == "__main__":
    sys.exit(cases.main(close))
