#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Everyday tasks typed in other tools' words, and contact lists without LDAP."""

import contextlib
import functools
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, ROOT, Server
from wire import CLIENT, signed_in

started = contextlib.ExitStack()


@functools.cache
def node():
    made = started.enter_context(contextlib.closing(Server())).start()
    made.add_users("ann", "ben", "cat")
    return made


def typed(line, code=0, stdin=""):
    done = node().ctl(*shlex.split(line), stdin=stdin, may_fail=True)
    expect(done.returncode == code, line, done.returncode, done.stdout, done.stderr)
    return done.stderr if code in (1, 2) else done.stdout


def contacts(user):
    listed = json.loads(typed(f"roster list {user} --json"))["contacts"]
    return {one["contact"].split("@")[0]: (one["subscription"], *one["groups"]) for one in listed}


@case
def synonyms_lead_to_their_commands():
    for synonym, command in {
            "status": "cluster status", "user create": "user add", "users delete": "user remove",
            "room create": "room add", "session kick": "session end", "team add": "team join",
            "token create": "apitoken add", "cert list": "diag expiry",
            "user unlink": "contact remove"}.items():
        expect(typed(f"help {synonym}") == typed(f"{command} --help"), synonym)
    expect(typed("version") == typed("--version"), "no version")
    expect("affiliate" in typed("room invite", 2), "the verbs are not listed")
    expect(typed("setting set archive.retention 90d") == "archive.days is 90\n", "not set")
    listed = typed("settings ls archive")
    expect("archive.days" in listed and "roster.max" not in listed, listed)
    expect("user passwd" in typed("user add dan --mail dan@example.com"), "no hint")


@case
def a_guessed_command_gets_a_hint():
    expect(typed("help config set") == typed("setting set --help"), "config set")
    for line, hint in (("user list --online", "session list"), ("user list --rol x", "--role?"),
                       ("room create x ann --private", "--members-only")):
        expect(hint in typed(line, 2), line)


@case
def a_search_succeeds_and_explains_a_guessed_subcommand():
    typed("user add historybot --password-stdin", stdin="a long password\n")
    wait_for("the audit record", lambda: "historybot" in typed("audit"))
    for line, note, has_match in (
            ("audit log --since 1h --caller none", '"log" is no subcommand of "audit"', False),
            ("audit history", "no subcommand", True),
            ("audit trail --json", "no subcommand", False),
            ("user list all", "no subcommand", False),
            ("audit -- trail", 'nothing was found for "trail"', False),
            ("user list history", "", True)):
        done = node().ctl(*line.split(), may_fail=True)
        expect(done.returncode == 0 and ("historybot" in done.stdout) == has_match, line, done)
        expect(note in done.stderr if note else not done.stderr, line, done)


@case
def it_says_when_it_needs_root():
    """A private /run has a node's folder with the mode that the package gives it."""
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False).returncode:
        raise cases.Unsupported("it needs root and mount namespaces")
    for folder, reason in (("presenced/im1", "needs root"), ("presenced", "needs root"),
                           ("other", "no node is running")):
        done = subprocess.run(
            ["unshare", "--mount", "sh", "-ec", f"""mount -t tmpfs none /run; umask 022
                install -m 755 {node().build}/presencectl /run; mkdir -p -m 750 /run/{folder}
                setpriv --reuid 65534 --regid 65534 --clear-groups /run/presencectl user list"""],
            env={"PATH": os.environ["PATH"]}, capture_output=True, text=True, timeout=60,
            check=False)
        expect(done.returncode == 3 and reason in done.stderr, folder, done)


@case
def the_examples_are_valid():
    table = (ROOT / "admin/cli/core/cli_words.c").read_text().partition("examples[] = {")[2]
    examples = re.findall(r'"(.*)"', table)
    expect(len(examples) > 20, examples)
    for example in examples:
        expect(f"Example: presencectl {example}\n" in typed(f"{example} --help"), example)


def check_completion(shell: str, script: str) -> None:
    """The script prints the completions of LINE."""
    for line, wanted in (("setting set archive.da", "archive.days"), ("user dis", "disable"),
                         ("event watch pres", "presence"), ("user list -o js", "json"),
                         ("apitoken add x --role vie", "viewer"), ("webh", "webhook")):
        completed = subprocess.check_output(
            [shell, "-c", script.replace("LINE", f"presencectl {line}")], text=True, timeout=60,
            cwd=node().folder / "run", env={
                **node().environment, "PATH": f"{node().build}:{os.environ['PATH']}",
                "HOME": str(node().folder), "PRESENCECTL_NODE": f"{node().folder}/run/admin.sock"})
        expect(completed.split() == [wanted], shell, line, completed)


@case
def bash_completes() -> None:
    check_completion("bash", """source <(presencectl completion bash)
        COMP_WORDS=(LINE); COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
        _presencectl; echo "${COMPREPLY[@]}" """)


@case
def zsh_and_fish_complete() -> None:
    """zsh completes only on a terminal. After the tab, its line becomes the arguments of `last`."""
    check_completion("fish", "presencectl completion fish | source; complete -C 'LINE'")
    check_completion("zsh", r"""zmodload zsh/zpty; zpty z zsh -f
        zpty -w z 'bindkey -e; source <(presencectl completion zsh)'
        zpty -w z 'last() { echo $@[-1] >~/word; exit }'
        zpty -w z $'LINE\t\C-alast '; zpty -r z >/dev/null; cat ~/word""")


@case
def the_configuration_is_also_json():
    typed("domain add example.org")
    document = json.loads(typed("config export --json"))
    document["settings"]["block.max"] = 77
    for verb, code, count in (("diff", 4, 1), ("apply", 0, 1), ("diff", 0, 0)):
        answer = json.loads(typed(f"config {verb} -f - --prune --json", code, json.dumps(document)))
        expect(len(answer["changes"]) == count and answer["isComplete"], answer)


@case
def disabling_a_user_changes_the_version():
    node().add_users("eve")
    versions = []
    for command in ("disable eve", "enable eve", "update eve --title Boss", "disable eve",
                    "update eve --title Guest"):
        typed(f"user {command}")
        versions.append(int(json.loads(typed("user show eve --entry --json"))["version"]))
    expect(versions == sorted(set(versions)), versions)


@case
def a_contact_is_added_moved_and_removed():
    typed("contact add ann ben --group 'R&D <1>'")
    expect(contacts("ann") == {"ben": ("both", "R&D <1>")}, contacts("ann"))
    typed("contact move ann ben One Two")
    expect("different groups" in typed("contact move ann ben One One", 1), "a repeated group")
    expect(contacts("ann") == {"ben": ("both", "One", "Two")}, contacts("ann"))
    typed("contact remove ann ben")
    expect(not contacts("ann") and contacts("ben") == {"ann": ("none",)}, contacts("ben"))
    expect("is not a contact" in typed("contact remove ann ben", 1), "removed twice")


@case
def a_contact_group_follows_its_team():
    typed("setting set deletion.grace_days 7")
    ann, ben = signed_in(node(), "ann"), signed_in(node(), "ben")
    typed("team join Sales ann")
    typed("contact-group add Sales --open")
    typed("contact-group assign Sales cat")
    for command, is_listed in (
            ("team join Sales ben", True), ("team remove Sales --yes", False),
            ("deleted restore team Sales", True), ("team leave Sales ben", False),
            ("team join Sales ben", True), ("user remove ben --yes", False)):
        typed(command)
        ann.until(lambda e, kind=None if is_listed else "unavailable": e.tag == CLIENT + "presence"
                  and e.get("from") == ben.jid and e.get("type") == kind)
        expect(contacts("ann") == ({"ben": ("both", "Sales")} if is_listed else {}), command)
        expect(("ben" in contacts("cat")) == is_listed, command, contacts("cat"))
    typed(f"deleted restore user ben@{DOMAIN}")
    expect("through a contact group" in typed("contact remove ann ben", 1), "no refusal")
    typed("team remove Sales --yes")
    typed("team join Sales ann ben")
    expect(not contacts("ann") and not contacts("cat"), "a namesake has the former team's group")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
