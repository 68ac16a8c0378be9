#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The largest round trip that the manual states, with loss: chat, and the loss of the leader."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import cases
from cases import case
from failover.chatters import Chatters
from failover.distant_chat import distant_cluster


@case
def sites_300_ms_apart_survive_the_leader():
    with distant_cluster(("a1", "b1", "w"), round_trip_ms=300, loss_percent=1) as cluster:
        a1, b1, _ = cluster.nodes
        with Chatters([a1, b1], 20) as chatters:
            chatters.wait_progress()
            a1.kill()
            chatters.wait_progress()
            a1.start()
            chatters.wait_progress()
            print("#", chatters.check_archives())
        cluster.wait_well()


if __name__ == "__main__":
    sys.exit(cases.main())
