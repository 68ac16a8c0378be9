# SPDX-License-Identifier: Apache-2.0
"""The page of presencectl's commands, from their help.

A command that has most options of an earlier one refers to that command, and lists the others.
"""
import re
import textwrap
from collections.abc import Callable, Iterator
from typing import NamedTuple

from page_markup import code, page, prose

# An option with the indented lines that continue it.
OPTION = re.compile(r"(?m)^--[\w-]+.*(?:\n +\S.*)*\n?")
# What the help says of an option only where the command creates an object.
CREATION_RULE = re.compile(r" (?:Required\.|Default: .*?\.(?= [A-Z]|$))")
# How many options two commands must share, if they have the same noun and if not.
SHARED_MIN, SHARED_ACROSS_NOUNS_MIN = 2, 5


class Command(NamedTuple):
    name: str
    usage: str
    summary: str
    details: str


def options(command: Command) -> dict[str, str]:
    """The help of each option by its name, on one line."""
    return {text.split()[0]: " ".join(text.split()) for text in OPTION.findall(command.details)}


def shared_options(command: Command, earlier: Command) -> list[str]:
    own = options(command)
    return [name for name, text in options(earlier).items()
            if own.get(name) == text
            or (command.name.endswith(" update") and own.get(name) == CREATION_RULE.sub("", text))]


def reference(command: Command, earlier: Command) -> tuple[str, list[str]]:
    """A sentence that stands for the options that the two share, and their names."""
    shared = shared_options(command, earlier)
    others = [name for name in options(earlier) if name not in shared]
    link = f"[{earlier.name}](#{earlier.name.replace(' ', '-')})"
    if len(others) >= len(shared):
        return f"It takes {', '.join(map(code, shared))} as {link} does.", shared
    lacking = [name for name in others if name not in options(command)]
    exceptions = f", except {', '.join(map(code, lacking))}" if lacking else ""
    return f"It takes the options of {link}{exceptions}.", shared


def section(command: Command, earlier: list[Command]) -> str:
    def saved_words(other: Command) -> int:
        sentence, shared = reference(command, other)
        words = sum(len(options(command)[name].split()) for name in shared)
        is_same_noun = other.name.split()[0] == command.name.split()[0]
        least = SHARED_MIN if is_same_noun else SHARED_ACROSS_NOUNS_MIN
        return words - len(sentence.split()) if len(shared) >= least else 0

    summary, details = prose(command.summary), command.details
    best = max(earlier, key=saved_words, default=None)
    if best and saved_words(best) > 0:
        sentence, shared = reference(command, best)
        summary += " " + sentence
        details = OPTION.sub(lambda text: "" if text[0].split()[0] in shared else text[0], details)
    block = re.sub(r"\n{3,}", "\n\n", f"{command.usage}\n\n{details}").strip()
    return f"### {command.name}\n{summary}\n\n```\n{block}\n```"


def list_item(command: Command) -> str:
    usage = " ".join(command.usage.removeprefix("presencectl ").split())
    return f"- {code(usage)}: {prose(command.summary)}"


def sections(nouns: dict[str, list[Command]]) -> Iterator[str]:
    earlier: list[Command] = []
    for noun, commands in nouns.items():
        yield f"## {noun}"
        if items := [list_item(command) for command in commands if not command.details]:
            yield "\n".join(items)
        for command in commands:
            if command.details:
                yield section(command, earlier)
                earlier.append(command)


def cli_page(presencectl: Callable[..., str]) -> str:
    """presencectl: returns the program's output for the given arguments."""
    _, listed, *common = presencectl("--help-all").strip().split("\n\n")
    nouns: dict[str, list[Command]] = {}
    # A command is one or two lower-case words; its arguments are upper-case or options.
    for name in re.findall(r"(?m)^  ([a-z][a-z-]*(?: [a-z][a-z-]*(?= |$))?)", listed):
        usage, summary, *rest = presencectl(*name.split(), "--help").strip().split("\n\n")
        details = "\n\n".join(textwrap.dedent(part) for part in rest if part not in common)
        nouns.setdefault(name.split()[0], []).append(
            Command(name, usage.removeprefix("usage: ").rstrip(), summary, details))
    return page(
        "presencectl",
        "See [Administration and roles](../operate/administration.md) for how to connect.\n"
        "`presencectl COMMAND --help` prints all options of one command. An `update` changes\n"
        "only what you give, so the options that it shares with `add` are not required, and\n"
        "have no defaults.",
        "```\n" + "\n\n".join(common) + "\n```",
        textwrap.fill(", ".join(f"[{noun}](#{noun})" for noun in nouns), 120,
                      break_on_hyphens=False),
        *sections(nouns))
