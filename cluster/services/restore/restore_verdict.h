/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a restored cluster may act in place of the original (ADR 18), from one round
 * of probes of the original's nodes and of the peers (restore_probe.h). Pure. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/strbuf.h"
#include "cluster/services/restore/restore_record.h"
#include "presenced/peering/v1/link_state.pb-c.h"

/* After this long the replacement is the production cluster. An old node that is started by
 * mistake must not stop it. */
static constexpr uint64_t RESTORE_VERDICT_PROVISIONAL_US = UINT64_C(24) * 3600 * 1000000;

/* Both in the order of their weight. */
enum restore_verdict_node {
    RESTORE_VERDICT_NODE_GONE,    /* refuses the connection, or is a new node */
    RESTORE_VERDICT_NODE_SILENT,  /* dead, or out of our reach */
    RESTORE_VERDICT_NODE_UNKNOWN, /* answers with a certificate of an unknown CA */
    RESTORE_VERDICT_NODE_RUNS,
};
enum restore_verdict_link {
    RESTORE_VERDICT_LINK_UNREACHABLE,
    RESTORE_VERDICT_LINK_DOWN,
    RESTORE_VERDICT_LINK_UNDECIDED, /* it was alive a moment ago */
    RESTORE_VERDICT_LINK_ALIVE,
};

struct restore_verdict_peer {
    uint64_t id;
    const char *name;
    enum restore_verdict_link link; /* the peer's, with the original */
    uint64_t position;              /* the last that it has committed; 0: unknown */
};

struct restore_verdict_evidence {
    enum restore_verdict_node node; /* the weightiest result of all nodes */
    const char *node_name;          /* of the node with that result */
    struct restore_verdict_peer *peers;
    size_t peer_count;
};

/* Interprets a peer's answer. watched_ms: how long the original had been watched when the peer
 * was asked. is_waiting: this cluster has no link with the peer. */
enum restore_verdict_link restore_verdict_of_link(const Peering__LinkState *answer,
                                                  uint64_t watched_ms, bool is_waiting);

/* The record's next state, which may be the same. Appends the reason for a new STANDBY. */
Store__RestoreRecord__State restore_verdict_next(const Store__RestoreRecord *record,
                                                 const struct restore_verdict_evidence *e,
                                                 uint64_t now_us, struct strbuf *ret_reason);
