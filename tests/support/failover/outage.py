# SPDX-License-Identifier: Apache-2.0
"""Freezes and stops nodes, and waits for degraded mode and for a client to resume after it."""

import contextlib
import signal

from cases import expect, wait_for
from clusterwork import resume
from wire import SM, show

LIMIT_S = 60


@contextlib.contextmanager
def losing_quorum(node):
    """Waits for the degraded mode that the block causes."""

    def count():
        return node.log.read_text().count("degraded mode begins")

    before = count()
    yield
    wait_for("degraded mode", lambda: count() > before, LIMIT_S)


def resume_after_outage(node, user, former, h):
    """Resumes the stream of former once the node can. The server must have counted h stanzas."""

    def attempt():
        wire, answer = resume(node, former, user)
        if "resource-constraint" in show(answer):
            wire.cut()
            return None
        expect(answer.tag == SM + "resumed" and answer.get("h") == str(h), show(answer))
        return wire

    return wait_for("resumption", attempt, LIMIT_S)


def close_together(clusters):
    """All nodes stop at once, so that none waits for a quorum."""
    for one in clusters:
        for node in one.living():
            node.begin_stop()
        one.close()


@contextlib.contextmanager
def frozen(node):
    node.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)
