/* SPDX-License-Identifier: Apache-2.0 */
/* Private to spool.c and spool_drain.c. Threads: the spool's, except for the atomic cells. */
#pragma once

#include "base/event/atomic_cell.h"
#include "base/event/wheel.h"
#include "base/util/hashmap.h"
#include "node/im/spool/spool.h"
#include "node/im/spool/spool_file.h"

struct metric;
struct proposal;

struct spool_entry {
    uint64_t node_id; /* under which it was accepted */
    uint64_t sequence;
    uint64_t offset;
    uint64_t session_hash;
    char *recipients; /* concatenated IDs of the sessions that have confirmed it; allocated */
    uint32_t size;
    uint8_t recipient_count;
    bool is_delivered, has_no_copy;
    bool is_late; /* see spool_request.is_late */
};

struct spool {
    struct replica *replica;
    struct loop *loop;
    uint64_t node_id;
    struct spool_file file;
    struct spool_entry *entries; /* the file's messages, in order */
    size_t count, capacity;
    size_t synced_count, committed_count; /* counted from the first entry */
    uint64_t last_sequence;
    struct hashmap contents; /* hash of sender, recipient, ID and body to entry number + 1 */

    struct spool_request *unsynced, *unsynced_tail;
    struct message sync;
    bool is_sync_asked, is_refusing;
    size_t refused_size; /* of the largest message that did not fit since one did */

    struct proposal *batch; /* SPOOL_DRAIN_BATCH proposals, while the spool is not empty */
    size_t flight_count;
    struct wheel_timer retry;

    struct atomic_cell committed;
    struct atomic_cell outage_sequence; /* the last one accepted without a quorum */
    struct metric *messages, *bytes, *refused;
};

enum {
    SPOOL_DRAIN_BATCH = 512,
    SPOOL_RECIPIENTS_MAX = 16, /* further sessions can get it again if they change nodes */
};

/* Reads an entry's message; NULL, with a log line, if it cannot be read. The caller frees it.
 */
Store__MessagePut *spool_read(const struct spool *spool, const struct spool_entry *entry);

/* Records which messages the store has committed, and proposes the next ones if there is a
 * quorum. Repeats until the spool is empty. */
void spool_drain_start(struct spool *spool);
/* Only records which messages are committed; proposes nothing. */
void spool_drain_advance(struct spool *spool);
void spool_drain_done(struct spool *spool);
