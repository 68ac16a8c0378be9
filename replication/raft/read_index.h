/* SPDX-License-Identifier: Apache-2.0 */
/* ReadIndex: the index this node must have applied for a read to be linearizable (Raft
 * dissertation, 6.4).
 *
 * The reader queries the leader, one round at a time for all pending reads. The leader records
 * its commit index, confirms its term with the voters and answers once a majority agrees. The
 * leader's own reads do the same. No clock is trusted.
 *
 * Pure, plain data of one thread; zeroed is ready. read_index_again() retries after a leader
 * change or a timeout. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "replication/raft/membership.h"

struct loop;

enum { READ_INDEX_READS_MAX = 1 << 16 }; /* pending; more than a node's sessions issue */

/* One read. Embed it, set `home` and `ready`, and pass it to replica_read(). */
struct read_index_read {
    struct message message; /* owned by the replica until ready() */
    struct loop *home;
    /* Called on the originating loop with its owner. rc 0: the state now includes every write
     * committed before the call. Otherwise ERR_NOT_LEADER (no leader), ERR_FULL or
     * ERR_CLOSED. */
    void (*ready)(struct read_index_read *read, void *owner);
    int rc;

    struct read_index_read *next;
    uint64_t round; /* first round that requested it; 0: none yet */
    uint64_t index; /* the read index; 0: not known yet */
};

struct read_index_requester {
    uint64_t node, round;
};

struct read_index {
    /* The reader's side: reads in arrival order. */
    struct read_index_read *first, *last; /* last is valid only if first is set */
    size_t read_count;
    /* The last round sent. Each incarnation needs its own range, as answers may be late. */
    uint64_t round;
    bool is_asked; /* a request is outstanding */

    /* The leader's side. */
    struct read_index_requester asking[MEMBERSHIP_MAX], /* in the current round */
        next[MEMBERSHIP_MAX];                           /* arrived since it began */
    size_t asking_count, next_count;
    uint64_t term_round, term, index;
    uint64_t agreed[MEMBERSHIP_MAX];
    size_t agreed_count;
};

/* ---- The reader's side ------------------------------------------------------------------ */

/* ERR_FULL beyond READ_INDEX_READS_MAX. */
int read_index_add(struct read_index *r, struct read_index_read *read);

/* Whether to query the leader now, in round r->round: reads are pending and no request is
 * outstanding. */
bool read_index_ask(struct read_index *r);

/* Treats the outstanding request as lost. */
void read_index_again(struct read_index *r);

/* The leader's answer, which also covers reads from earlier rounds. */
void read_index_answered(struct read_index *r, uint64_t round, uint64_t index);

/* Removes and returns the next read that is ready at this applied index; NULL: none. */
struct read_index_read *read_index_pop(struct read_index *r, uint64_t applied);

/* Removes and returns the next read, ready or not; NULL: none. */
struct read_index_read *read_index_drop(struct read_index *r);

/* ---- The leader's side ------------------------------------------------------------------ */

/* Records a node's request. ERR_FULL beyond the maximum number of members. */
int read_index_asked(struct read_index *r, uint64_t node, uint64_t round);

/* Starts a round if requests are pending and none is running. If true, ask the voters for their
 * term in round r->term_round. A new term drops pending requests, which are retried. */
bool read_index_begin(struct read_index *r, uint64_t term, uint64_t commit);

/* Records a member's term. True when the round has a majority: send r->index to r->asking, then
 * call read_index_end(). self is counted implicitly. */
bool read_index_agreed(struct read_index *r, uint64_t node, uint64_t round, uint64_t term,
                       const struct membership *members, uint64_t self);
void read_index_end(struct read_index *r);
