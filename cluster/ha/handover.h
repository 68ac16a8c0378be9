/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a node that stops hands its vote to its partner (replication/pair.h).
 *
 * Pure; threads: any. */
#pragma once

#include <stdint.h>

struct node_view;
struct replica_group;

enum handover_verdict {
    HANDOVER_NONE, /* no pair, the last vote, or a partner that is down or stopping */
    HANDOVER_WAIT, /* the partner is not healthy or up to date, but may be in a moment */
    HANDOVER_OFFER,
    HANDOVER_DONE, /* the partner is the only voter */
};

enum handover_verdict handover_judge(const struct node_view *view,
                                     const struct replica_group *group, uint64_t now_ms);
