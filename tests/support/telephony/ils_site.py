# SPDX-License-Identifier: Apache-2.0
"""Telephony clusters in an ILS network, for tests."""

from urllib.parse import urlencode

from cases import expect, wait_for
from server import PASSWORD
from telephony.provisioning import ctl_json, get_xml, uds_url, web_session

ILS_PASSWORD = "a password of the network"
LIMIT_S = 60


def name_cluster(node):
    """Gives a started node's cluster the node's name as its ID."""
    node.insist("setting", "set", "cluster.id", node.name)
    return node


def update(node, *options, password=ILS_PASSWORD, may_fail=False):
    """`ils update`, with password authentication unless the password is None."""
    secret = ("--use-password", "--password-stdin") if password else ()
    return node.ctl("ils", "update", *options, *secret, stdin=password or "", may_fail=may_fail)


def join(node, role, hub=None, *options, **keywords):
    server = hub.address if hub else ""
    return update(node, "--role", role, "--registration-server", server, *options, **keywords)


def expect_refusal(done, words):
    expect(done.returncode != 0 and words in done.stderr, words, "is not in", done.stderr)


def clusters(node):
    """`ils status`, by cluster ID."""
    return {c["clusterId"]: c for c in ctl_json(node, "ils", "status").get("clusters", [])}


def wait_up_to_date(*nodes, limit_s=LIMIT_S):
    """Until each of these clusters knows exactly the others."""
    for node in nodes:
        wanted = {n.name: "Local" if n is node else "Up to Date" for n in nodes}

        def agrees(node=node, wanted=wanted):
            return {name: c["status"] for name, c in clusters(node).items()} == wanted

        try:
            wait_for(f"complete network at {node.name}", agrees, limit_s)
        except AssertionError as error:
            raise AssertionError(f"{error}: {clusters(node)}{node.tail()}") from None


def add_user(node, name, *options):
    node.insist("user", "add", "--entry", name, *options, "--password-stdin",
                stdin=PASSWORD.format(name))


def home_of(node, **query):
    """What clusterUser answers: the home cluster's address and the user's URL, or None."""
    with web_session(node) as session:
        answer = get_xml(session, uds_url(node, f"clusterUser?{urlencode(query)}"))
    result = answer.find("result")
    return (answer.findtext("homeCluster"), result.get("uri")) if result.get("uri") else None


def wait_home(node, home, **query):
    """Until the node names this home cluster, or none."""
    wait_for(
        f"answer {home and home.name} for {query} at {node.name}",
        lambda: (home_of(node, **query) or [None])[0] == (home and home.address),
        LIMIT_S,
    )
