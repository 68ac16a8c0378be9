#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Searches the model of messages, sessions and resumption: every state that its rules allow, and
that each mutant is refuted. README.md says what is modelled and what each mutant breaks.

    model.py [--long|--quick] [--list] [SEARCH...]
    --long: larger bounds too, some minutes; --quick: of the mutants only the first of each rule
"""
import os
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import expect

HERE = Path(__file__).resolve().parent
BUILD = HERE.parents[1] / "build" / "model"
SEARCH_LIMIT_S = 1200
MEMORY_MIB = 6000
DEPTH_MAX = 100000

# What must hold everywhere: name, file, what is defined.
RULES = (
    ("receiver", "receiver", "TROUBLES=2"),
    ("receiver_reserving", "receiver", "TROUBLES=2 RESERVATIONS=1"),
    ("receiver_mirroring", "receiver", "TROUBLES=2 MIRRORED"),
    ("receiver_delayed_request", "receiver", "TROUBLES=2 DELAYED_REQUEST"),
    ("sender", "sender", "TROUBLES=2"),
    ("sender_with_new_words", "sender", "TROUBLES=2 NEW_WORDS"),
    ("sender_of_messages", "sender", "TROUBLES=2 PRESENCE=0 NEW_WORDS"),
    ("sender_initial_presence", "sender", "TROUBLES=2 PRESENCE=1 INITIAL NEW_WORDS"),
    ("sender_of_earlier_release", "sender", "TROUBLES=2 LOW_SAFE"),
    ("abandoned", "abandoned", ""),
    ("early", "early", ""),
    ("receipt", "receipt", "TROUBLES=2"),
    ("identity", "identity", ""),
)
RULES_LONG = (
    ("receiver_2_reservations", "receiver", "TROUBLES=2 RESERVATIONS=2"),
    ("receiver_mirroring_3_troubles", "receiver", "TROUBLES=3 MIRRORED"),
    ("receiver_3_troubles", "receiver", "TROUBLES=3"),
    ("receiver_4_troubles", "receiver", "TROUBLES=4"),
    ("receiver_3_messages", "receiver", "TROUBLES=3 MESSAGES=3"),
    ("sender_3_troubles", "sender", "TROUBLES=3"),
    ("sender_3_troubles_presence_first", "sender", "TROUBLES=3 PRESENCE=1"),
    ("sender_3_troubles_new_words", "sender", "TROUBLES=3 PRESENCE=0 NEW_WORDS"),
)
# What must not: a rule is missing, and the search finds what goes wrong. `no_end` plants a fault
# where everything has arrived: a search that does not get there proves nothing.
MUTANTS = {
    "receiver": ("no_end", "no_mark", "eager_bytes", "unfenced_mark", "loose_number", "any_mark",
                 "old_number", "pushed_feed", "early_service", "blind_claim",
                 "late_epoch"),
    "receiver_reserving": ("dropped_reservation", "kept_reservation", "late_reservation",
                           "unfenced_reservation"),
    "receiver_mirroring": ("mirror_new_h", "former_mirror", "mirror_without_position"),
    "receiver_delayed_request": ("unanswered_owner",),
    "sender": ("no_end", "last_put", "ack_on_receipt", "ack_from_memory",
               "one_mirror", "shown_again"),
    "sender_with_new_words": ("low_safe",),
    "sender_of_messages": ("no_prev", "unfenced_put"),
    "sender_initial_presence": ("unchecked_presence", "unraised_count"),
    "sender_of_earlier_release": ("no_dedupe",),
    "abandoned": ("no_end", "local_offer", "not_held", "confirmed_in_memory", "eager_feed",
                  "claim_first"),
    "early": ("no_end", "acked_unsynced", "acked_copy", "no_sequence", "no_original",
              "forgotten_spool", "unnamed_copy", "hidden_message", "put_in_flight"),
    "receipt": ("no_end", "confirmed_by_node", "no_fallback", "overtaken_receipt", "eager_receipt",
                "stale_confirmation"),
    "identity": ("no_end", "same_term", "no_wait", "no_digest", "old_verdict",
                 "deleted_only_voter", "compacted"),
}


def called(command, folder, limit_s=SEARCH_LIMIT_S):
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=limit_s,
                          check=False)
    expect(done.returncode == 0, *command, "ended with", done.returncode, done.stdout, done.stderr)
    return done.stdout


def search(name, file, defined, level):
    """Searches all states; returns the assertion that broke, or None. level: of the compiler."""
    folder = BUILD / name
    folder.mkdir(parents=True, exist_ok=True)
    for old in folder.glob("*.trail"):
        old.unlink()
    flags = [f"-D{d}" for d in defined.split()]
    called(["spin", *flags, "-a", HERE / f"{file}.pml"], folder)
    called(["cc", "-w", level, "-DSAFETY", "-DNOCLAIM", f"-DMEMLIM={MEMORY_MIB}",
            "-o", "pan", "pan.c"], folder)
    before = os.times().children_user
    told = called(["./pan", f"-m{DEPTH_MAX}", "-w24"], folder)
    took = os.times().children_user - before
    (folder / "result").write_text(told)
    broken = re.search(r"^pan:1: (.*) \(at depth", told, re.M)
    states = re.search(r"([\d.e+]+) states, stored", told)
    expect(states and re.search("errors: [01]$", told, re.M), "no result:", told)
    print(f"# {name}: {int(float(states.group(1))):,} states in {took:.1f} s of CPU"
          + (f"; {broken.group(1)}" if broken else ""), flush=True)
    expect(broken or not re.search("max search depth too small|out of memory|truncated", told),
           "the search is not complete:", told)
    if broken:
        print(f"#   its steps: cd {folder.relative_to(HERE.parents[1])} && spin {' '.join(flags)} "
              f"-k {file}.pml.trail -t -p -g ../../tests/model/{file}.pml")
    return broken.group(1) if broken else None


def add_case(name, file, defined, is_mutant=False, level="-O0",  # most compile longer than they run
             left_out=None):
    def one():
        broken = search(name, file, defined, level)
        if is_mutant:
            expect(broken and "assertion violated" in broken, "was not refuted")
        else:
            expect(not broken, broken)
    one.__name__ = name
    cases.case(one, left_out)


def main():
    for rule in RULES:
        add_case(*rule)
    for rule in RULES_LONG:
        add_case(*rule, level="-O2", left_out=f"{cases.NEEDS_LONG}: ./tests/run sim model")
    for name, file, defined in RULES:
        for number, mutant in enumerate(MUTANTS[name]):
            is_left_out = number > 0 and "--quick" in sys.argv
            add_case(f"{file}_{mutant}", file, f"{defined} {mutant.upper()}",
                     is_mutant=True,
                     left_out=is_left_out and f"{cases.NEEDS_ALL}: each rule's first mutant stays")
    return cases.main()


if __name__ == "__main__":
    sys.exit(main())
