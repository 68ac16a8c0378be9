/* SPDX-License-Identifier: Apache-2.0 */
/* Encoding of the messages between replicas (raft.proto).
 *
 * Sender and recipient come from the authenticated link. Pure; threads: any. */
#pragma once

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "replication/raft/consensus.h"
#include "replication/raft/positions.h"

enum raft_rpc_kind {
    RAFT_RPC_CONSENSUS,
    RAFT_RPC_PROPOSE,     /* entries */
    RAFT_RPC_READ_ASK,    /* round */
    RAFT_RPC_READ_ANSWER, /* round, index */
    RAFT_RPC_TERM_ASK,    /* round, term */
    RAFT_RPC_TERM_ANSWER, /* round, term */
    RAFT_RPC_CLOCK,       /* clock */
    RAFT_RPC_POSITION,    /* nothing but the position */
};

enum {
    RAFT_RPC_SIZE_MAX = 4 << 20,        /* bytes; fits a full batch plus a 1 MiB entry */
    RAFT_RPC_PROPOSE_SIZE_MAX = 1 << 20 /* a batch of entries ends at this size */
};

/* See Clock in raft.proto. */
struct raft_rpc_clock {
    uint64_t ask_us, echo_us, clock_us, time_us, decision;
    uint32_t basis;
    bool is_witness;
};

struct raft_rpc {
    enum raft_rpc_kind kind;
    uint32_t group;
    struct consensus_message consensus; /* from and to are not encoded */
    const struct span *entries;
    size_t entry_count;
    uint64_t round, index, term;
    struct raft_rpc_clock clock;
    struct positions_report position; /* only parsed; start.boot_id 0: there is none */
};

/* Adds the message to out. An AppendEntries message with may_compress is compressed. */
void raft_rpc_format(const struct raft_rpc *m, struct strbuf *out);

/* Adds a position to the message that out ends with. */
void raft_rpc_add_position(const struct positions_report *position, struct strbuf *out);

/* Returns 0 and the message, which points into the arena; ERR_TOO_BIG; or ERR_PROTOCOL for
 * invalid input. The limit applies after decompression too.
 * Values are checked where they are used (consensus.h). */
int raft_rpc_parse(struct span bytes, struct arena *arena, struct raft_rpc *ret_message);
