# SPDX-License-Identifier: Apache-2.0
"""SIPp scenarios for tests/bench/sip.py. Call N concerns the user uN."""

import csv
import pathlib
import subprocess
import tempfile
import time

from server import Server

Server.has_plain_sip = True

SOURCE = "127.0.0.9"
PIDF = """<?xml version="1.0" encoding="UTF-8"?>
<presence xmlns="urn:ietf:params:xml:ns:pidf" xmlns:dm="urn:ietf:params:xml:ns:pidf:data-model"
 xmlns:rpid="urn:ietf:params:xml:ns:pidf:rpid" entity="sip:{user}">
<tuple id="phone"><status><basic>open</basic></status>
<contact priority="0.8">sip:{user}</contact><note>state {number}</note></tuple>
<dm:person id="person"><rpid:activities>{activity}</rpid:activities></dm:person>
</presence>"""
DIALOG_INFO = """<?xml version="1.0"?>
<dialog-info xmlns="urn:ietf:params:xml:ns:dialog-info" version="{number}" state="full"
 entity="sip:{user}"><dialog id="call" call-id="call" local-tag="a" remote-tag="b"
 direction="recipient"><state>{state}</state>
<remote><identity>sip:caller@example.org</identity><target uri="sip:caller@192.0.2.1"/></remote>
</dialog></dialog-info>"""
ANSWER = """<send><![CDATA[
SIP/2.0 200 OK
[last_Via:]
[last_From:]
[last_To:]
[last_Call-ID:]
[last_CSeq:]
Content-Length: 0

]]></send>"""


def request(method, user, sender, cseq, headers, body="", event="presence"):
    return f"""<send retrans="500"><![CDATA[
{method} sip:{user} SIP/2.0
Via: SIP/2.0/[transport] [local_ip]:[local_port];branch=[branch];rport
Max-Forwards: 70
From: <sip:{sender}>;tag=[pid]-[call_number]
To: <sip:{user}>
Call-ID: [call_id]
CSeq: {cseq} {method}
Event: {event}
{headers}
Content-Length: [len]

{body}
]]></send>"""


def publisher(user, modifications, is_removed, pause_ms=0, event="presence"):
    """Creates a publication, modifies it, and perhaps removes it."""
    keep = (
        '<recv response="200"><action><ereg regexp="[^ ]+" search_in="hdr" header="SIP-ETag:" '
        'check_it="true" assign_to="etag"/></action></recv>'
    )
    steps = []
    for number in range(modifications + 1):
        body = PIDF.format(
            user=user, number=number, activity="<rpid:on-the-phone/>" if number % 2 else ""
        )
        kind = "pidf"
        if event == "dialog":
            state = "confirmed" if number % 2 else "early"
            kind, body = "dialog-info", DIALOG_INFO.format(user=user, number=number, state=state)
        match = "SIP-If-Match: [$etag]\n" if number else ""
        steps += [
            request(
                "PUBLISH",
                user,
                user,
                number + 1,
                f"{match}Expires: 3600\nContent-Type: application/{kind}+xml",
                body,
                event,
            ),
            keep,
        ]
        steps += [f'<pause milliseconds="{pause_ms}"/>'] * bool(pause_ms)
    if is_removed:
        removal = "SIP-If-Match: [$etag]\nExpires: 0"
        steps += [
            request("PUBLISH", user, user, modifications + 2, removal, event=event),
            '<recv response="200"/>',
        ]
    return [*steps, '<Reference variables="etag"/>']


def watcher(user, sender, notifications, expires=3600):
    """Subscribes, and answers the first NOTIFY and so many more. That one may precede the 2xx."""
    return [
        request(
            "SUBSCRIBE",
            user,
            sender,
            1,
            "Contact: <sip:watcher@[local_ip]:[local_port];transport=[transport]>\n"
            f"Accept: application/pidf+xml\nExpires: {expires}",
        ),
        '<recv response="202" optional="true" next="accepted"/>',
        '<recv response="200"/>',
        '<label id="accepted"/>',
        *['<recv request="NOTIFY"/>', ANSWER] * (notifications + 1),
    ]


class Sipp:
    def __init__(self, address, steps, calls, concurrent, port=5070, transport="u1", extra=()):
        self.folder = tempfile.TemporaryDirectory(prefix="sipp-")
        self.path = pathlib.Path(self.folder.name)
        self.calls = calls
        (self.path / "s.xml").write_text(
            '<?xml version="1.0"?>\n<scenario name="bench">\n'
            + "\n".join(steps)
            + "\n</scenario>\n"
        )
        self.begun = time.monotonic()
        self.process = subprocess.Popen(
            [
                "sipp",
                f"{address}:5060",
                "-sf",
                "s.xml",
                "-i",
                SOURCE,
                "-p",
                str(port),
                "-ci",
                SOURCE,
                "-mi",
                SOURCE,
                "-bind_local",
                "-t",
                transport,
                "-m",
                str(calls),
                "-l",
                str(concurrent),
                "-r",
                "100000",
                "-max_socket",
                "64",
                "-buff_size",
                "4194304",
                "-nostdin",
                "-timeout",
                "240s",
                "-timeout_error",
                "-default_behaviors",
                "abortunexp",
                "-trace_counts",
                "-trace_err",
                "-fd",
                "1",
                *map(str, extra),
            ],
            cwd=self.path,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
        )

    def received(self, method):
        """Requests received so far; SIPp writes its counts once a second."""
        rows = [
            row
            for path in self.path.glob("*_counts.csv")
            for row in csv.DictReader(
                path.read_text().rpartition("\n")[0].splitlines(), delimiter=";"
            )
        ]
        return sum(
            int(value)
            for name, value in (rows[-1] if rows else {}).items()
            if name.endswith(f"_{method}_Recv")
        )

    def wait(self):
        """Returns the seconds that it ran. Every call must succeed."""
        with self.folder:
            complaint = self.process.communicate()[1]
            seconds = time.monotonic() - self.begun
            if self.process.returncode != 0:
                log = "".join(path.read_text()[:1500] for path in self.path.glob("*_errors.log"))
                raise AssertionError(
                    f"SIPp ended with {self.process.returncode}: {complaint[-300:]} {log}"
                )
        return seconds

    def close(self):
        self.process.kill()
        self.process.wait()
        self.folder.cleanup()
