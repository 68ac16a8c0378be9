#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The manual's pages on webhooks and bots in the example company, and biboumi in a failover."""

import contextlib
import functools
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import textwrap

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import online, resume
from company.deployment import Company
from server import Cluster
from tools.manual import adapted, commands, section, yaml_block
from tools.probe import listens
from wire import CLIENT, SM, show

LIMIT_S = 60
stack = contextlib.ExitStack()


@functools.cache
def company():
    return stack.enter_context(Company())


@functools.cache
def erin():
    return company().client("slixmpp-debian", "erin")


@contextlib.contextmanager
def running(log, *command, env=None):
    with open(log, "w") as output, subprocess.Popen(
            command, stdout=output, stderr=output, env=env) as process:
        try:
            yield
        except (AssertionError, OSError) as error:
            error.add_note(log.read_text()[-2000:])
            raise
        finally:
            process.kill()


def running_on(machine, command):
    return running(machine.folder / "program.log", *machine.inside, *command.split(),
                   env=machine.environment)


@case
def alertmanager_posts_to_a_room():
    page, room = "integrate/webhooks.md#", "alerts@conference.example.com"
    steps, sender, you = page + "Alertmanager", f"{room}/Alertmanager (webhook)", company()["you"]
    url = re.search(r"https://\S+", company().follow(commands(steps, 1)))[0]
    erin().join(room)
    config = yaml_block(steps, 2).replace("URL", url)
    slack = config[config.index("    webhook_configs"):].replace("webhook_", "slack_").replace(
        "- url", "- title_link: ''\n        api_url")
    slack = re.sub(r" *max_alerts:.*\n", "", slack)
    (you.folder / "alertmanager.yml").write_text(config + slack)
    with running_on(you, "prometheus-alertmanager --config.file=alertmanager.yml --storage.path=am "
                    "--web.listen-address=127.0.0.1:9093 --cluster.listen-address="):
        with you.entered():
            wait_for("Alertmanager", lambda: listens("127.0.0.1", 9093), LIMIT_S)
        company().follow(commands(steps, 3), "you")
        erin().wait("message", sender, "groupchat", "[FIRING] DiskFull instance=db1")
        erin().wait("message", sender, "groupchat", "[FIRING:1] DiskFull (db1)")
    url = re.search(r"https://\S+", company().follow(commands(page + "Replace")))[0]
    company().follow(adapted(commands(page + "Post from"), {"URL": url}), "you")
    erin().wait("message", sender, "groupchat", "The backup is done")


@case
def a_bot_answers():
    steps, room = "integrate/bots.md#Run a bot", "helpdesk@conference.example.com"
    company().follow(commands(steps, 1))
    [(name, command)] = commands(steps, 3)
    program = re.search(r"(?s)```python\n(.*?) *```", section(steps, 2))[1]
    (company()[name].folder / "bot.py").write_text(textwrap.dedent(program))
    erin().join(room)
    with running_on(company()[name], command):
        erin().wait("presence", f"{room}/Pingbot", "")
        for address in (room, "ping@bots.example.com"):
            erin().send(address, "ping")
            erin().wait_message(address, "pong")


def start_gateway(started, node):
    """ngIRCd and biboumi, on the node's loopback address."""
    folder = node.folder
    node.ctl("setting", "set", "component.irc.test", "--password-stdin", stdin="an IRC secret\n")
    (folder / "ngircd.conf").write_text(
        f"[Global]\nName=irc.test\nInfo=test\nListen={node.address}\nMotdPhrase=test\n"
        "[Limits]\nMaxPenaltyTime=0\n[Options]\nDNS=no\nIdent=no\nPAM=no\n")
    (folder / "biboumi.cfg").write_text(
        f"hostname=irc.test\npassword=an IRC secret\nxmpp_server_ip={node.address}\nport=5275\n"
        f"fixed_irc_server={node.address}\ndb_name={folder}/biboumi.sqlite\nidentd_port=0\n")
    started.enter_context(
        running(folder / "ngircd.log", "/usr/sbin/ngircd", "-n", "-f", folder / "ngircd.conf"))
    started.enter_context(running(folder / "biboumi.log", "biboumi", folder / "biboumi.cfg"))
    wait_for("ngIRCd", lambda: listens(node.address, 6667), LIMIT_S)


@case
def biboumi_loses_no_message_in_a_failover():
    """Alice's node is the leader. Pat speaks on IRC before, during and after its failure.
    Then biboumi's own node hangs, is killed and starts again, while Alice speaks."""
    def say(numbers):
        pat.sendall("".join(f"PRIVMSG #ops :{n}\r\n" for n in numbers).encode())

    def pat_reads(text):
        expect(any(text in line for line in lines), "IRC has ended before", text)

    def alice_reads(numbers):
        for n in numbers:
            message = alice.until(lambda e: e.tag == CLIENT + "message"
                                  and e.get("from") == "#ops@irc.test/pat", LIMIT_S)
            expect(message.findtext(CLIENT + "body") == str(n), n, show(message))

    with contextlib.ExitStack() as started:
        cluster = started.enter_context(contextlib.closing(Cluster(3)))
        cluster.wait_well()
        leader, (gateway, spare) = cluster.leader(), cluster.followers()
        leader.add_users("alice")
        start_gateway(started, gateway)
        pat = started.enter_context(socket.create_connection((gateway.address, 6667), LIMIT_S))
        lines = started.enter_context(pat.makefile())
        pat.sendall(b"NICK pat\r\nUSER pat 0 * :Pat\r\n")
        pat_reads(" 001 ")
        pat.sendall(b"JOIN #ops\r\n")
        alice = online(leader, "alice", "desk")
        wait_for("biboumi", lambda: alice.ask(
            "<query xmlns='jabber:iq:version'/>", to="irc.test").get("type") == "result", LIMIT_S)
        alice.send("<presence to='#ops@irc.test/alice'>"
                   "<x xmlns='http://jabber.org/protocol/muc'/></presence>")
        alice.until(lambda e: e.get("from") == "#ops@irc.test/alice", LIMIT_S)
        say(range(20))
        alice_reads(range(10))
        leader.kill()
        say(range(20, 40))
        alice, answer = resume(spare, alice, "alice")
        expect(answer.tag == SM + "resumed", show(answer))
        say(range(40, 60))
        alice_reads(range(10, 60))
        alice.send("<message to='#ops@irc.test' type='groupchat'><body>all here</body></message>")
        pat_reads("all here")

        leader.spawn()
        cluster.wait_well()
        os.kill(gateway.process.pid, signal.SIGSTOP)
        alice.send("".join(f"<message to='#ops@irc.test' type='groupchat'><body>line {n}.</body>"
                           "</message>" for n in range(10)))
        alice.ask("<ping xmlns='urn:xmpp:ping'/>")
        gateway.kill()
        gateway.spawn()
        for n in range(10):
            pat_reads(f"line {n}.")
        say(range(60, 70))
        alice_reads(range(60, 70))


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
