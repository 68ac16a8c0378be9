# SPDX-License-Identifier: Apache-2.0
"""The report of a run, in Markdown."""
import re

from figures import is_met
from matrix import SERVERS

TITLES = {
    "signin": "Sign-in storm, SCRAM-SHA-256 (operation: connect, TLS, SASL, bind, enable)",
    "signin_plain_first": "Sign-in with PLAIN, first of each account",
    "signin_plain": "Sign-in with PLAIN, again",
    "idle": "Idle sessions with stream management",
    "idle_no_sm": "Idle sessions without stream management",
    "chat_closed": "Chat, closed loop (operation: a message delivered)",
    "chat_open": "Chat, open loop",
    "chat_no_resume": "Chat, closed loop, without stream management: the cost of marks",
    "fanout": "Chat to 20 resources (operation: a delivery)",
    "presence": "Presence, rosters of 20 (operation: a delivery)",
    "churn": "Broken connections that resume (operation: a resume)",
    "queue": "Queued messages fetched by signing in",
    "archive": "A page of 50 from the archive (operation: a page)"}
NOTES = {
    "signin_plain": "presenced keeps its hashed storage and remembers a proof for an hour; the "
                    "peers keep clear-text passwords here.",
    "churn": "CPU includes the 1,000 messages a second that are sent meanwhile.",
    "queue": "Fetched: from the first sign-in to the last message, all sign in at once.",
    "archive": "presenced was filled over XMPP, the peers' tables directly."}
IDLE = (("PSS KB a session", "pss_per_session_kb"), ("x", "pss_per_session_kb"),
        ("PSS KB with all", "pss_after_kb"), ("CPU us a session while idle", "cpu_us"))
USUAL = (("rate /s", "rate"), ("x", "rate"), ("CPU us", "cpu_us"), ("x", "cpu_us"),
         ("p50 ms", "p50_ms"), ("p99 ms", "p99_ms"), ("p99.9 ms", "p999_ms"))
QUEUE = (("fetched /s", "drain_rate"), ("x", "drain_rate"), ("CPU us", "cpu_us"),
         ("x", "cpu_us"),
         ("all there after s", "drain_s"), ("stored before /s", "queue_rate"),
         ("CPU us to store", "queue_cpu_us"))


def number(value):
    if value is None:
        return "–"
    if value >= 1000:
        return f"{value:,.0f}"
    return f"{value:.3g}"


def spread(figures, key, server, field):
    """Median (min–max) where the rounds differ."""
    values = figures.values(*key, server, field)
    middle = figures.median(*key, server, field)
    if len(values) < 2 or number(min(values)) == number(max(values)):
        return number(middle)
    return f"{number(middle)} ({number(min(values))}–{number(max(values))})"


def ratio(figures, key, server, field):
    """How many times presenced's figure."""
    mine = figures.median(*key, "presenced", field)
    value = figures.median(*key, server, field)
    if server == "presenced" or not mine or value is None:
        return "–"
    return f"{value / mine:.2f}"


def table(figures, key):
    path, row = key
    columns = IDLE if path.startswith("idle") else QUEUE if path == "queue" else USUAL
    lines = [["server", *(title for title, _ in columns), "faults"],
             ["---"] * (len(columns) + 2)]
    for server in (s for s in SERVERS if s in figures.rows[key]):
        if not figures.good(*key, server):
            lines.append([server, f"failed: {figures.why(*key, server)}"]
                         + [""] * len(columns))
            continue
        faults = ", ".join(f"{v} {k}" for k, v in figures.faults(*key, server).items())
        failed = figures.why(*key, server)
        faults = "; ".join(filter(None, (faults, failed and f"a round failed: {failed}")))
        lines.append([server, *((ratio if title == "x" else spread)(figures, key, server, field)
                                for title, field in columns), faults or "none"])
    cells = (" | ".join(re.sub(r"[\n|]+", " ", str(cell)) for cell in line) for line in lines)
    return "\n".join(f"| {line} |" for line in cells)


def target_table(figures, targets):
    lines = ["| target | limit | measured | met |", "|---|---|---|---|"]
    for target in targets:
        value = target.measured(figures)
        bound = "≥" if target.is_least else "≤"
        met = "not measured" if value is None else "yes" if is_met(target, value) else "**no**"
        lines.append(f"| {target.text} | {bound} {round(target.limit, 3):g} {target.unit} | "
                     f"{number(value)} {target.unit if value is not None else ''} | {met} |")
    return "\n".join(lines)


def flood_text(flood):
    if flood is None:
        return ""
    return (f"### Memory after a flood\n\n{flood['operations']:,} stanzas of 60 KB in "
            f"{flood['seconds']} s with {flood['sessions']:,} sessions held. PSS in MB: "
            f"{flood['fresh_kb'] / 1024:.1f} fresh, {flood['before_kb'] / 1024:.1f} with the "
            f"sessions, {flood['early_kb'] / 1024:.1f} after the first tenth, "
            f"{flood['relayed_kb'] / 1024:.1f} after the relayed part, "
            f"{flood['after_kb'] / 1024:.1f} after the part that is kept: "
            f"{flood['growth'] * 100:+.1f} %. Lost, doubled, reordered or failed: "
            f"{flood['faults']}.\n")


def machine_text(machine, places=""):
    versions = ", ".join(f"{k} {v}" for k, v in machine["versions"].items())
    load = " → ".join(" ".join(f"{one:.2f}" for one in machine[key])
                      for key in ("load_before", "load_after"))
    places = places or (f"servers on core {machine['server_core']}, load on core "
                        f"{machine['load_core']}")
    if "steal_percent" in machine:
        load += f", steal time {machine['steal_percent']:.1f} %"
    if machine.get("tls_groups"):
        places += f". Clients negotiated the TLS group {', '.join(machine['tls_groups'])}"
    return (f"Measured {machine['date']} on {machine['cores']} cores of {machine['cpu']}, "
            f"{machine['memory_mib'] // 1024} GiB, Linux {machine['kernel']}; {places}. "
            f"Load average {load}. fdatasync of 4 KB, median: {machine['sync_ms']:.3f} ms. "
            f"{machine['presenced']}; {versions}. The run took {machine['took_s'] / 60:.0f} "
            "minutes.")


def markdown(figures, targets, machine, is_quick):
    parts = [machine_text(machine)]
    if is_quick:
        parts.append("A quick look: too short for its figures to be a basis of anything.")
    parts.append("Medians over the rounds with (smallest–largest); CPU is the server's, its "
                 "database included, per operation; latency counts from the due time; `x` is "
                 "the multiple of presenced's figure.")
    parts += ["### Targets", target_table(figures, targets)]
    for key in figures.rows:
        path, row = key
        parts.append(f"### {TITLES.get(path, path)}: {row}")
        rounds = max(len(figures.rows[key][server]) for server in figures.rows[key])
        parts.append(f"Rounds: {rounds}. {NOTES.get(path, '')}".rstrip())
        parts.append(table(figures, key))
    parts.append(flood_text(figures.flood))
    return "\n\n".join(part for part in parts if part) + "\n"
