/* SPDX-License-Identifier: Apache-2.0 */
/* Raft core of one group: a deterministic state machine. It takes events and time and returns
 * updates, with no clock, disk, network or logging; the same events and seed give the same run.
 * It wraps libraft's step API, which only consensus.c sees, and works around that library's
 * known defects.
 *
 * The caller executes an update in field order. Term and vote are synced before anything else
 * of this or a later update. Entries then go to the log writer, in one write with the preceding
 * truncation. Messages may be sent during that write. Entries are applied only up to apply_to.
 *
 * Single-threaded. Pointers in an update or from a getter are valid until the next step.
 *
 * Errors of consensus_step(): ERR_PROTOCOL: an invalid message was dropped. ERR_NOT_LEADER,
 * ERR_FULL (a change is in progress, or no entry of this term is committed yet), ERR_NOT_FOUND,
 * ERR_EXISTS, ERR_INVALID: refused without effect. ERR_CORRUPT: an invariant is broken; the
 * node stops and all later steps fail. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "replication/raft/membership.h"

struct consensus;

enum {
    CONSENSUS_MESSAGE_ENTRIES_MAX = 1024, /* per AppendEntries message */
    CONSENSUS_MESSAGE_SIZE_MAX = 1 << 20, /* payload bytes; one entry always fits */
};

enum consensus_role { CONSENSUS_FOLLOWER, CONSENSUS_CANDIDATE, CONSENSUS_LEADER };

enum consensus_entry_type { /* stored: never renumber */
                            CONSENSUS_COMMAND = 1,
                            CONSENSUS_BARRIER = 2, /* 8 random bytes: see generations.h */
                            CONSENSUS_CHANGE = 3,  /* a membership */
};

struct consensus_entry {
    uint64_t term;
    enum consensus_entry_type type;
    struct span payload;
};

struct consensus_snapshot {
    uint64_t index; /* last included index */
    uint64_t term;
    uint64_t configuration_index;
    struct span configuration; /* membership.h */
};

struct consensus_config {
    uint64_t id;   /* > 0 */
    uint32_t seed; /* for the election timers; not 0 */
    uint32_t election_timeout_ms;
    uint32_t heartbeat_timeout_ms;
    uint32_t in_flight_max; /* entries sent to a follower and not yet acknowledged */
    /* Reads an entry evicted by consensus_release(). Returns 0 and a payload valid until the
     * next call, or a negative error, which means the store is damaged. */
    int (*read_entry)(uint64_t index, struct consensus_entry *ret_entry, void *arg);
    uint64_t (*draw)(void *arg); /* the number for a barrier; NULL: 0 */
    bool holds_only_voter;       /* one of two members starts as after CONSENSUS_HOLD */
    void *arg;
};

/* ---- Messages ------------------------------------------------------------------------- */

enum consensus_message_type {
    CONSENSUS_APPEND = 1,
    CONSENSUS_APPEND_RESULT,
    CONSENSUS_VOTE,
    CONSENSUS_VOTE_RESULT,
    CONSENSUS_INSTALL,
    CONSENSUS_TIMEOUT_NOW,
};

struct consensus_message {
    enum consensus_message_type type;
    uint8_t version; /* libraft's message version, passed through */
    uint64_t from;   /* authenticated by the transport */
    uint64_t to;
    uint64_t term;
    /* APPEND */
    uint64_t prev_log_index, prev_log_term, leader_commit;
    const struct consensus_entry *entries;
    size_t entry_count;
    bool is_deferrable; /* all of it is committed, so the leader waits for no answer */
    /* APPEND_RESULT: the sender accepts compressed messages. APPEND: old entries for such a
     * member. */
    bool may_compress;
    /* APPEND_RESULT: rejected 0 or the refused index, last_log_index. VOTE, TIMEOUT_NOW:
     * last_log_index and _term. */
    uint64_t rejected, last_log_index, last_log_term;
    bool is_disruptive, is_pre_vote, is_granted;
    uint16_t features, capacity;
    struct consensus_snapshot snapshot; /* INSTALL */
};

/* ---- Events --------------------------------------------------------------------------- */

enum consensus_event_type {
    CONSENSUS_RECEIVED,  /* message */
    CONSENSUS_DURABLE,   /* generation, index: the log up to index is on disk */
    CONSENSUS_PULLED,    /* snapshot: fetched and verified, ready to install */
    CONSENSUS_INSTALLED, /* snapshot: it is now the durable state */
    CONSENSUS_CHANGED,   /* index, payload: this CHANGE entry is being applied */
    CONSENSUS_COMPACTED, /* snapshot, trailing: state at snapshot.index is durable */
    CONSENSUS_TICK,      /* ignored before consensus_wake_at_ms() */
    CONSENSUS_PROPOSED,  /* block, payloads: COMMAND entries */
    /* member, role: add it or change its role. STANDBY becomes VOTER only after
     * CONSENSUS_CATCH_UP has finished. */
    CONSENSUS_MEMBER_SET,
    CONSENSUS_MEMBER_REMOVED, /* member */
    CONSENSUS_CATCH_UP,       /* member: bring it up to date before it may vote */
    CONSENSUS_TRANSFER,       /* member (0: the best one): make it the leader */
    /* message: an APPEND that no leader has sent. It ends with a configuration in which this
     * node is the only voter. The caller answers for the loss of committed entries. */
    CONSENSUS_FORCED,
    CONSENSUS_HOLD,    /* this node steps down, and starts no election */
    CONSENSUS_RELEASE, /* it may do so again */
};

struct consensus_event {
    enum consensus_event_type type;
    uint64_t now_ms; /* monotonic */
    const struct consensus_message *message;
    uint64_t generation, index;
    struct span payload;
    struct consensus_snapshot snapshot;
    uint32_t trailing; /* retained entries up to and including snapshot.index */
    /* PROPOSED: payloads point into block, from consensus_block_new(). The core owns it after
     * the step, even on error. */
    void *block;
    const struct span *payloads;
    size_t payload_count;
    uint64_t member;
    enum membership_role role;
};

struct consensus_update {
    /* 1. Write {term, voted_for} and sync, before anything else. */
    bool has_vote;
    uint64_t term, voted_for;
    /* 2. Drop the log from truncate_from on (0: nothing), and append the entries append_from to
     * append_from + append_count - 1; get them with consensus_entry(). Report the write as
     * CONSENSUS_DURABLE with this generation. */
    uint64_t truncate_from, append_from, append_count, generation;
    bool may_defer_write; /* they are committed, so the write is not urgent */
    /* 3. Install the fetched snapshot and empty the log; then report CONSENSUS_INSTALLED. */
    bool must_install;
    struct consensus_snapshot install;
    /* The leader requires this snapshot or a later one: fetch it, then report CONSENSUS_PULLED.
     * Repeated until then. The strings are borrowed. */
    bool has_wanted;
    uint64_t wanted_from;
    struct consensus_snapshot wanted;
    /* 4. Send. */
    struct consensus_message *messages;
    size_t message_count;
    /* 5. Apply up to this index, which never decreases. The entries are committed, and on this
     * node's disk unless the write could be deferred. Flush no state beyond
     * consensus_durable(). */
    uint64_t apply_to;
    /* 6. The role, term or leader changed in this step. */
    bool has_role_change;
    /* PROPOSED: index of the first of the entries, and their term. */
    uint64_t proposed_index, proposed_term;
};

/* Consecutive entries of one term. */
struct consensus_term_run {
    uint64_t term, last_index;
};

/* The persistent state at startup. A new cluster's first node is in term 1 and has one entry:
 * CHANGE, index 1, term 1. A joining node has nothing: all zero, start_index 1. */
struct consensus_boot {
    uint64_t term, voted_for;
    bool has_snapshot;
    struct consensus_snapshot snapshot;
    uint64_t start_index;                  /* of the first entry; >= 1 */
    const struct consensus_entry *entries; /* only CHANGE entries need a payload */
    size_t entry_count;
    uint64_t applied; /* applied to the state database, and therefore committed */
    /* The log may begin earlier, at older_index, with entries that the snapshot covers. Of
     * these only the terms are given, so that a long log needs no memory. */
    uint64_t older_index;
    const struct consensus_term_run *older;
    size_t older_count;
};

/* Starts the core; execute its first update like any other. ERR_CORRUPT if the boot image is
 * inconsistent. */
int consensus_new(const struct consensus_config *config, const struct consensus_boot *boot,
                  uint64_t now_ms, struct consensus **ret_consensus,
                  struct consensus_update *ret_update);
void consensus_free(struct consensus *c);

int consensus_step(struct consensus *c, const struct consensus_event *event,
                   struct consensus_update *ret_update);

/* Memory for the payloads of one CONSENSUS_PROPOSED; size > 0. */
void *consensus_block_new(size_t size);

/* Gets a log entry; false if it was evicted or never existed. */
bool consensus_entry(const struct consensus *c, uint64_t index,
                     struct consensus_entry *ret_entry);
/* Evicts the entries up to index from memory; they must be durable. */
void consensus_release(struct consensus *c, uint64_t index);
size_t consensus_held_size(const struct consensus *c); /* bytes of payloads in memory */

enum consensus_role consensus_role(const struct consensus *c);
uint64_t consensus_term(const struct consensus *c);
uint64_t consensus_leader(const struct consensus *c); /* 0: not known */
uint64_t consensus_commit(const struct consensus *c);
uint64_t consensus_durable(const struct consensus *c); /* highest synced index */
uint64_t consensus_last(const struct consensus *c);
uint64_t consensus_last_term(const struct consensus *c);
bool consensus_is_held(const struct consensus *c);
uint64_t consensus_snapshot_index(const struct consensus *c);
uint64_t consensus_wake_at_ms(const struct consensus *c);
/* On a leader: the index of the first entry of its term; else 0. */
uint64_t consensus_own_index(const struct consensus *c);
/* Whether this node is the leader and has committed an entry of its term, so that it may
 * acknowledge proposals and change members. */
bool consensus_is_settled(const struct consensus *c);
const struct membership *consensus_membership(const struct consensus *c);
/* On a leader: whether CONSENSUS_CATCH_UP has finished and the member has not fallen behind the
 * compacted log since, so it may become a voter. */
bool consensus_is_caught_up(const struct consensus *c, uint64_t member);
/* Whether this node knows that its latest configuration is committed. */
bool consensus_are_members_committed(const struct consensus *c);
/* On a leader: whether a new membership change would be refused now. */
bool consensus_is_changing(const struct consensus *c);
/* The round trip to the farthest member; 0 within a site. It lengthens the election timeout. */
void consensus_set_round_trip(struct consensus *c, unsigned round_trip_ms);
/* Highest index known to be on a member's disk; 0 if unknown or this node is not the leader. */
uint64_t consensus_match(const struct consensus *c, uint64_t member);
