# SPDX-License-Identifier: Apache-2.0
"""How long nobody can write when the leader of a store is killed, and when it is stopped.

A caller at a follower begins a put every few milliseconds, whatever has become of those before. So
it does not matter whether a store holds a call until there is a leader, or refuses it at once.
"""
import signal
import threading
import time

import grpc

from cases import wait_for
from server import ADMIN_PORT

EVERY_S = 0.005
CALL_LIMIT_S = 10
OUTAGE_LIMIT_S = 15
CALM_S, AFTER_S = 0.3, 0.5  # puts before the leader goes, and after the first of the next one
STOP_LIMIT_S = 60


class Caller:
    """Puts at one place; done: [(when it began, when it was done)], undone: how many were not."""

    def __init__(self, store, place):
        self.done, self.undone = [], 0
        self.channel = grpc.secure_channel(
            place, grpc.ssl_channel_credentials(store.ca.read_bytes()))
        self.put = self.channel.unary_unary(store.put_path)
        self.message = store.put_message
        self.put(self.message, timeout=CALL_LIMIT_S)  # the connection is there
        self.is_ending = False
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        while not self.is_ending:
            begun = time.monotonic()
            call = self.put.future(self.message, timeout=CALL_LIMIT_S)
            call.add_done_callback(lambda call, begun=begun: self.ended(call, begun))
            time.sleep(EVERY_S)

    def ended(self, call, begun):
        if call.code() == grpc.StatusCode.OK:
            self.done.append((begun, time.monotonic()))
        else:
            self.undone += 1

    def end(self):
        self.is_ending = True
        self.thread.join()
        self.channel.close()


def once(store, how):
    """The leader gets this signal. Returns the ms until a put was done that began afterwards, the
    longest time without any put done, and how many were not done when that was over."""
    process, revive = store.leading()
    caller = Caller(store, store.follower())
    try:
        time.sleep(CALM_S)
        process.send_signal(how)
        at = time.monotonic()
        wait_for("put after the leader", lambda: any(b > at for b, _ in caller.done),
                 OUTAGE_LIMIT_S)
        process.wait(STOP_LIMIT_S)  # who stops in an orderly way leads on for a while
        time.sleep(AFTER_S)
    finally:
        caller.end()
        revive()
    ends = sorted(end for _, end in caller.done)
    gap = max(later - end for end, later in zip(ends, ends[1:]) if later > at)
    first = min(end for begun, end in caller.done if begun > at)
    return {"back_ms": (first - at) * 1000, "gap_ms": gap * 1000, "undone": caller.undone}


def killed(store):
    return once(store, signal.SIGKILL)


def stopped(store):
    """Both stores hand over when they are asked to end."""
    return once(store, signal.SIGTERM)


def restarted_in_pair(store, is_leader: bool) -> dict[str, float]:
    """The longest pauses of the partner's puts while a node hands over its vote, and while it gets
    the vote back."""
    leader, follower = store.cluster.leader(), store.cluster.followers()[0]
    node, partner = (leader, follower) if is_leader else (follower, leader)
    caller = Caller(store, f"{partner.address}:{ADMIN_PORT}")
    try:
        time.sleep(CALM_S)
        stop_at = time.monotonic()
        node.stop()
        time.sleep(4 * AFTER_S)  # beyond the target, in case no put is done any more
        start_at = time.monotonic()
        node.start().ctl("cluster", "wait")
        end_at = time.monotonic()
    finally:
        caller.end()

    def pause_ms(begin: float, end: float) -> float:
        times = [begin, *sorted(at for _, at in caller.done if begin < at < end), end]
        return max(later - at for at, later in zip(times, times[1:])) * 1000

    return {"gap_ms": pause_ms(stop_at, start_at), "return_ms": pause_ms(start_at, end_at)}
