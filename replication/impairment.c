/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/impairment.h"

const struct impairment_text *impairment_text(enum impairment reason)
{
    static const struct impairment_text texts[IMPAIRMENTS] = {
        [IMPAIRMENT_NONE] = {"", "", ""},
        [IMPAIRMENT_DUPLICATE] = {"duplicate",
                                  "it is a duplicate of a node that runs at another address",
                                  "stop the copy and empty its data_dir; if this is the "
                                  "original, stop the other one and restart this one"},
        [IMPAIRMENT_DISK_HUNG] = {"disk_hung", "its disk does not complete writes",
                                  "check the storage of its data_dir and the kernel's log"},
        [IMPAIRMENT_STATE_DAMAGED] = {"state_damaged", "its state database is damaged",
                                      "presencectl check shows the file and the repair"},
        [IMPAIRMENT_STALLED] = {"stalled", "a thread is stalled",
                                "check the node's log; restart the node if this persists"},
        [IMPAIRMENT_UNREACHABLE] = {"unreachable", "the other nodes cannot reach its link port",
                                    "let them connect to it on port 7500: check the firewall "
                                    "and `addresses` in node.yaml"},
        [IMPAIRMENT_DISK_RESERVE] = {"disk_reserve", "the disk is nearly full",
                                     "free up disk space for data_dir, or lower "
                                     "replication.disk_reserve"},
        [IMPAIRMENT_NO_PROGRESS] = {"no_progress",
                                    "it cannot commit or apply changes, while other nodes do",
                                    "check its links to the leader, its disk and its load"},
        [IMPAIRMENT_OLD_LEVEL] =
            {"old_level", "it takes no clients while members hold the command level back",
             "upgrade those members, or restart them without defer_upgrade; "
             "for a lost one: presencectl node remove NAME"},
    };
    return &texts[reason];
}

bool impairment_stops_voting(enum impairment reason)
{
    return reason == IMPAIRMENT_DUPLICATE || reason == IMPAIRMENT_DISK_HUNG ||
           reason == IMPAIRMENT_UNREACHABLE;
}
