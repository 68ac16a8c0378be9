# SPDX-License-Identifier: Apache-2.0
"""The report of a cluster's run, in Markdown, and its targets."""
import baseline
import ratios
import versus
from bench_report import machine_text, number, spread, target_table
from figures import Target, own

TITLE = "A cluster"
ROWS = {
    ("one", "3"): "one message at a time, both clients at followers",
    ("chat", "on"): "chat, streams can be resumed: with marks",
    ("chat", "acks"): "chat, acknowledged but not to be resumed: without marks",
    ("chat", "off"): "chat without stream management",
    ("presence", "crowd"): "changes of presence, to 20 contacts each (operation: a delivery)",
    ("chat", "crowd"): "chat, closed loop",
    ("chat_open", "crowd"): "chat at a steady rate"}
COLUMNS = (("rate /s", "rate"), ("CPU us, all nodes", "cpu_us"), ("delivery p50 ms", "p50_ms"),
           ("p99 ms", "p99_ms"), ("ack p50 ms", "ack_p50_ms"), ("ack p99 ms", "ack_p99_ms"),
           ("network bytes", "loopback_bytes"))
BACK_S = 60


def crowd(field, scale=1.0):
    """A figure of the many clients."""
    def measured(figures):
        value = (figures.crowd or {}).get(field)
        return None if value is None else value * scale
    return measured


TARGETS = (
    Target("ack", "idle cluster of three, acknowledgement, p50", "ms",
           own("one", "3", "ack_p50_ms"), 2),
    Target("delivery", "idle cluster of three, delivery, p50", "ms",
           own("one", "3", "p50_ms"), 4),
    Target("back", "a node is killed: the last of its clients is back after", "s",
           crowd("max_ms", 0.001), BACK_S),
    Target("away", "clients that did not come back", "", crowd("away"), 0),
    Target("lost", "messages lost or doubled meanwhile", "", crowd("faults"), 0),
    *versus.TARGETS, *ratios.TARGETS)


def table(figures, keys):
    titles = [title for title, _ in COLUMNS]
    lines = ["| | " + " | ".join(titles) + " | faults |", "|---" * (len(titles) + 2) + "|"]
    for key in keys:
        if key not in figures.rows:
            continue
        cells = [spread(figures, key, "presenced", field) for _, field in COLUMNS]
        faults = figures.faults(*key, "presenced")
        told = figures.why(*key, "presenced") or ", ".join(
            f"{v} {k}" for k, v in faults.items()) or "none"
        lines.append(f"| {ROWS[key]} | " + " | ".join(cells) + f" | {told} |")
    return "\n".join(lines)


def crowd_text(c):
    """What became of the many, as a list."""
    lines = [
        ("clients, each with 20 contacts", f"{c['clients']:,} on {c['nodes']} nodes"),
        ("memory of a client at the node it is connected to", f"{c['home_kb']:.1f} KB"),
        ("the same client on each other node", f"{c['elsewhere_kb']:.2f} KB"),
        ("all nodes together", f"{c['total_kb'] / 1024:,.0f} MB, "
                               f"{c['fresh_kb'] / 1024:,.0f} MB without clients"),
        ("CPU of a sign-in, roster and first presence included, all nodes",
         f"{c['signin_cpu_us'] / 1000:.2f} ms"),
        ("sign-ins a second, nodes and generators on the same cores",
         number(c["signin_rate"])),
        ("CPU of all nodes while everybody is silent", f"{c['idle_cpu_share']:.2f} cores"),
        ("clients of the node that was killed", f"{c['killed_clients']:,}"
         + (", it led" if c["has_led"] else "")),
        ("of them back with their stream, signed in anew, still away",
         f"{c['resumed']:,}, {c['anew']:,}, {c['away']:,}"),
        ("without a stream: half of them at most, 99 %, the last",
         f"{c['p50_ms'] / 1000:.1f} s, {c['p99_ms'] / 1000:.1f} s, {c['max_ms'] / 1000:.1f} s"),
        ("messages of the others meanwhile, p50 and p99",
         f"{number(c['storm_p50_ms'])} ms, {number(c['storm_p99_ms'])} ms"),
        ("the same messages before and after", f"{number(c['calm_p50_ms'])} ms, "
                                               f"{number(c['calm_p99_ms'])} ms"),
        ("lost, doubled, reordered of all messages",
         f"{c['lost']}, {c['doubled']}, {c['reordered']} of {c['messages']:,}")]
    return "| | |\n|---|---|\n" + "\n".join(f"| {what} | {value} |" for what, value in lines)


def markdown(figures, machine, is_quick, sides):
    parts = [machine_text(machine, "nodes and load share all cores")]
    if is_quick:
        parts.append("A quick look: too short for its figures to be a basis of anything.")
    parts += ["### Targets",
              target_table(figures, [t for t in TARGETS if t.measured(figures) is not None])]
    if any(row == ratios.KEY for _, row in figures.rows):
        parts += ["### Beside the last release", ratios.markdown(figures)]
    if sides:
        parts += ["### Many clients, against the last release", baseline.markdown(sides)]
    if ("one", "3") in figures.rows or ("chat", "on") in figures.rows:
        parts += ["### Three nodes", table(figures, [k for k in ROWS if k[1] != "crowd"])]
    for row, title in ((versus.ROW, "Three nodes beside ejabberd"), (versus.SIX_ROW, "Six nodes")):
        if any(measured == row for _, measured in figures.rows):
            parts += [f"### {title}", versus.markdown(figures, row)]
    if figures.crowd:
        parts += ["### Many clients", crowd_text(figures.crowd),
                  "With all of them there:", table(figures, [k for k in ROWS if k[1] == "crowd"])]
    return "\n\n".join(parts) + "\n"
