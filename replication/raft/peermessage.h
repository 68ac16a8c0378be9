/* SPDX-License-Identifier: Apache-2.0 */
/* Encoding of the messages between replicas (peer.proto).
 *
 * Sender and recipient come from the authenticated link. Pure; threads: any. */
#pragma once

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "replication/raft/consensus.h"

enum peermessage_kind {
    PEERMESSAGE_CONSENSUS,
    PEERMESSAGE_PROPOSE,     /* entries */
    PEERMESSAGE_READ_ASK,    /* round */
    PEERMESSAGE_READ_ANSWER, /* round, index */
    PEERMESSAGE_TERM_ASK,    /* round, term */
    PEERMESSAGE_TERM_ANSWER, /* round, term */
};

enum {
    PEERMESSAGE_SIZE_MAX = 4 << 20,        /* bytes; fits a full batch plus a 1 MiB entry */
    PEERMESSAGE_PROPOSE_SIZE_MAX = 1 << 20 /* a batch of entries ends at this size */
};

struct peermessage {
    enum peermessage_kind kind;
    uint32_t group;
    struct consensus_message consensus; /* from and to are not encoded */
    const struct span *entries;
    size_t entry_count;
    uint64_t round, index, term;
};

/* Adds the message to out. An AppendEntries message with may_compress is compressed. */
void peermessage_format(const struct peermessage *m, struct strbuf *out);

/* Returns 0 and the message, which points into the arena; ERR_TOO_BIG; or ERR_PROTOCOL for
 * invalid input. The limit applies after decompression too.
 * Values are checked where they are used (consensus.h). */
int peermessage_parse(struct span bytes, struct arena *arena, struct peermessage *ret_message);
