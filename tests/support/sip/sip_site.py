# SPDX-License-Identifier: Apache-2.0
"""What the SIP scenarios share: users with SIP passwords, trusted peers, lists and metrics."""
import contextlib
import json
import re
import ssl
import urllib.request
import uuid

from server import ADMIN_PORT
from sip.agent import LIMIT_S, Agent, set_password


def sip_users(node, *roles):
    """Fresh users with SIP passwords; returns their names in order."""
    mark = uuid.uuid4().hex[:6]
    names = [f"{role}{mark}" for role in roles]
    node.add_users(*names)
    for name in names:
        set_password(node, name)
    return names


def trunk(node, sender, transport="udp", is_gateway=False):
    """An agent that an ACL admits; sender is its From."""
    agent = Agent(node, sender, transport, password="")
    node.ctl("acl", "add", agent.address)
    if is_gateway:
        add_gateway(node, agent.address)
    return agent


def add_gateway(node, address):
    node.ctl("gateway", "add", f"gw-{address}", "--address", address, "--transport", "udp",
             "--subscribe", "false", "--mirror-dnd", "false")


def records(node, kind, *user):
    """The rows of `presencectl sip KIND`."""
    return json.loads(node.ctl("sip", kind, *user, "-o", "json").stdout).get("records", [])


def metric(node, name):
    """The value of a series such as sip_requests_total{method="PUBLISH"}."""
    context = ssl.create_default_context(cafile=node.pki / "ca.pem")
    context.load_cert_chain(node.pki / "admin.pem", node.pki / "admin.key")
    with urllib.request.urlopen(f"https://{node.address}:{ADMIN_PORT}/metrics", context=context,
                                timeout=LIMIT_S) as answer:
        return float(re.search(rf"(?m)^presenced_{re.escape(name)} (\S+)",
                               answer.read().decode())[1])


@contextlib.contextmanager
def setting(node, name, value):
    node.ctl("setting", "set", name, value)
    try:
        yield
    finally:
        node.reset(name)
