#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The alert rules and the dashboard, against promtool and the metrics of a running node."""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "docs"))
import cases
import generate_reference
from cases import case, expect
from server import ROOT

ALERTS = ROOT / "deploy/monitoring/alerts.yaml"
RUNBOOK = "docs/operate/alerts.md"
ALERT_TESTS = ROOT / "tests/interop/monitoring_alerts.yaml"


def promtool(*arguments):
    done = subprocess.run(["promtool", *arguments], capture_output=True, text=True, check=False)
    expect(done.returncode == 0, done.stdout, done.stderr)


def rules():
    groups = yaml.safe_load(ALERTS.read_text())["groups"]
    return [rule for group in groups for rule in group["rules"]]


def dashboard_queries():
    dashboard = json.loads((ROOT / "deploy/monitoring/dashboard.json").read_text())
    return [target["expr"].replace("$__rate_interval", "5m")
            for panel in dashboard["panels"] for target in panel.get("targets", [])]


def unknown_names(query, scraped):
    """The metrics of a query, and the labels that it selects or groups by, that no node has."""
    series = set()
    for name, kind in re.findall(r"(?m)^# TYPE (\w+) (\w+)", scraped):
        series |= {f"{name}_{end}" for end in ("bucket", "sum", "count")} \
            if kind == "histogram" else {name}
    names = set(re.findall(r"\b(?:presenced|process)_\w+", query))
    known = {"job", "instance"}
    for name in names:
        known |= set(re.findall(r'(\w+)="', "".join(re.findall(rf"(?m)^{name}\{{.*", scraped))))
    labels = set(re.findall(r'(\w+)[=!]=?~?"', query))
    labels |= set(re.findall(r"\w+", " ".join(re.findall(r"\b(?:by|on) \(([^)]*)\)", query))))
    return sorted((names - series) | (labels - known))


@case
def each_alert_fires_only_for_its_fault():
    promtool("check", "rules", "--lint-fatal", ALERTS)
    promtool("test", "rules", ALERT_TESTS)
    tested = {check["alertname"] for test in yaml.safe_load(ALERT_TESTS.read_text())["tests"]
              for check in test["alert_rule_test"] if check.get("exp_alerts")}
    for rule in rules():
        expect(rule["alert"] in tested, rule["alert"], "has no test")


@case
def each_alert_links_to_what_to_do():
    page = (ROOT / RUNBOOK).read_text()
    entries = dict(re.findall(r"(?m)^### (\w+)\n(\w+)\. .+\n.+", page))  # condition, then action
    expect(entries == {rule["alert"]: rule["labels"]["severity"].capitalize() for rule in rules()},
           RUNBOOK, "differs:",
           entries.keys() ^ {rule["alert"] for rule in rules()} or "a severity")
    for rule in rules():
        url = f"file:///usr/share/doc/presenced/manual/{RUNBOOK}#{rule['alert'].lower()}"
        expect(rule["annotations"].get("runbook_url") == url, rule["alert"], "must link to", url)


@case
def the_dashboard_shows_the_metrics_of_each_alert():
    def metrics(query):
        return set(re.findall(r"\b(?:(?:presenced|process)_\w+|up\b)", query))

    shown = metrics(" ".join(dashboard_queries()))
    for rule in rules():
        wanted = metrics(rule["expr"])
        expect(wanted and wanted <= shown, rule["alert"], "has no panel for", wanted - shown)


@case
def dashboard_queries_parse():
    records = [{"record": f"panel{i}", "expr": query}
               for i, query in enumerate(dashboard_queries())]
    expect(records, "the dashboard has no queries")
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump({"groups": [{"name": "dashboard", "rules": records}]}, file)
        file.flush()
        promtool("check", "rules", file.name)


@case
def metrics_and_labels_exist():
    build = pathlib.Path(os.environ.get("PRESENCED_BUILD", ROOT / "build/release"))
    with generate_reference.temporary_cluster(build, generate_reference.node_keys()) as socket:
        scraped = generate_reference.scrape(socket)
    for query in [rule["expr"] for rule in rules()] + dashboard_queries():
        expect(not unknown_names(query, scraped), query, "names", unknown_names(query, scraped))
    found = unknown_names('sum by (a) (presenced_sessions{b="c"}) / presenced_none', scraped)
    expect(found == ["a", "b", "presenced_none"], found)


if __name__ == "__main__":
    sys.exit(cases.main())
