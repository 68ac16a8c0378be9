# SPDX-License-Identifier: Apache-2.0
"""Jobs, directory entries and LDAP directories through presencectl."""
import json
import signal

from cases import expect, wait_for
from users.slapd import MANAGER_DN, MANAGER_PASSWORD, PEOPLE

COUNTS = ("created", "updated", "unchanged", "disabled", "enabled", "deleted", "failed")
JOB_LIMIT_S = 300


def document(node, *arguments, stdin=""):
    """The JSON output of a command, whatever its exit code."""
    done = node.ctl(*arguments, "-o", "json", stdin=stdin, may_fail=True)
    expect(done.stdout, "presencectl", *arguments, "printed nothing:", done.stderr)
    return json.loads(done.stdout)


def ended(job, state="succeeded", **counts):
    """Checks the state of a job and all its counts; those not given must be 0."""
    seen = {name: job[name] for name in COUNTS if job.get(name)}
    expect((job.get("state"), seen) == (state, counts), "wanted", state, counts, "but",
           str(job)[:3000])
    return job


def report(job, kind="error"):
    """The messages of one kind, by line or else by subject."""
    return {line.get("line") or line.get("subject", ""): line["message"]
            for line in job["report"] if line["kind"] == kind}


def user(node, name):
    return document(node, "user", "show", "--entry", name)


def contacts(node, name):
    """{local part: (subscription, name, groups)} of a user's roster."""
    listed = document(node, "user", "roster", name)["contacts"]
    return {c["contact"].partition("@")[0]:
            (c["subscription"], c.get("name", ""), sorted(c.get("groups", []))) for c in listed}


def add_directory(node, name, slapd, *options, servers=None, base=PEOPLE, may_fail=False):
    uris = [word for uri in servers or [slapd.tls_uri] for word in ("--server", uri)]
    return node.ctl("ldap", "add", name, *uris, "--ca-certificate", slapd.ca, "--bind-dn",
                    MANAGER_DN, "--bind-password-stdin", "--search-base", base, *options,
                    stdin=MANAGER_PASSWORD, may_fail=may_fail)


def kill_leader_during(cluster, submit, size=3000):
    """Kills the leader while a job is partly done. submit(node, size) returns the ID of a job of
    that size; if it ends too soon, a larger one follows. Returns the ended job and its size."""
    while True:
        leader = cluster.leader()
        follower = next(node for node in cluster.followers() if node.role == "full")
        job_id = submit(follower, size)

        def stored(node=follower, job_id=job_id):
            return document(node, "job", "show", job_id)
        wait_for("progress", lambda: stored().get("processed"), JOB_LIMIT_S)
        leader.process.send_signal(signal.SIGSTOP)
        was_partial = stored()["processed"] < size / 2
        leader.kill()
        job = document(follower, "job", "wait", job_id)
        leader.start()
        cluster.wait_well()
        if was_partial and job["node"] != leader.name:
            return job, size
        size *= 2
