/* SPDX-License-Identifier: Apache-2.0 */
/* Internals of consensus.c: libraft's state, and one step whose output is added to the current
 * update. Only consensus*.c include this header and raft.h.
 *
 * In these files "the core" is libraft. A "fence" is a workaround for one of its defects; the
 * fences are lettered, and tests refer to them by letter. */
#pragma once

#include <raft.h>

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "replication/raft/consensus.h"
#include "replication/raft/log_cache.h"

enum { CONSENSUS_CORE_CUTS_MAX = 64, CONSENSUS_CORE_ADDRESS_SIZE = MEMBERSHIP_ADDRESS_MAX + 1 };

/* A truncation from index on. Each one starts a new generation of the log. */
struct consensus_core_cut {
    uint64_t generation;
    uint64_t index;
};

/* See consensus_backlog.h. */
struct consensus_core_backlog {
    uint64_t from;       /* the entry before the first one */
    uint64_t after, to;  /* the unsent entries; none if they are equal */
    uint64_t after_term; /* of the entry `after` */
    uint64_t due_ms;     /* earliest time for the next batch */
};

struct consensus_core_follower {
    uint64_t id;        /* 0: free */
    uint64_t commit;    /* the commit index sent to it, capped at the entries it has */
    uint64_t sent;      /* the last entry sent to it */
    uint64_t announced; /* a commit index sent ahead of its acknowledgement */
    uint64_t held_after, held_to; /* held entries that the core considers sent */
    struct consensus_core_backlog backlog;
    uint8_t version; /* of the core's messages */
    bool is_deferred, accepts_compressed;
};

/* Leader only: see consensus_defer.h. */
struct consensus_core_deferral {
    struct consensus_core_follower followers[MEMBERSHIP_MAX];
    uint64_t chosen_ms;
    uint64_t moved_ms; /* the last commit, or when holding began */
    bool is_chosen;
};

struct consensus {
    struct raft raft;
    struct consensus_config config;
    struct log_cache cache;
    struct arena arena; /* what the current update points to */
    struct consensus_update *update;
    size_t messages_capacity;
    struct consensus_message *messages;
    struct membership members; /* filled by consensus_membership() */
    uint64_t last;             /* index of the last entry of the log */
    uint64_t generation;
    struct consensus_core_cut
        cuts[CONSENSUS_CORE_CUTS_MAX]; /* a ring, newest at cut_count - 1 */
    uint64_t cut_count;
    uint64_t durable; /* on disk, in this generation's log */
    uint64_t posted;  /* durable index reported to the core */
    uint64_t commit;
    uint64_t apply_to;
    uint64_t own_index;  /* on a leader: first entry of its term */
    uint64_t elected_ms; /* on a leader */
    unsigned round_trip_ms;
    struct consensus_core_deferral deferral;
    struct consensus_snapshot snapshot;
    struct strbuf snapshot_configuration;
    uint64_t heard_ms;                    /* time of the last message from the leader */
    uint64_t offered_term, offered_index; /* term and own index at the last InstallSnapshot */
    bool is_held;
    bool is_installing;
    /* We own its configuration until the core gets it back. */
    struct raft_snapshot_metadata installing;
    bool is_broken;
};

/* Marks the core as broken; returns ERR_CORRUPT. */
int consensus_core_break(struct consensus *c);

/* Gets an entry from memory, or a copy from disk that is valid during this step. */
int consensus_core_fetch(struct consensus *c, uint64_t index,
                         struct consensus_entry *ret_entry);

/* Adds a message of this step to the update. */
struct consensus_message *consensus_core_message(struct consensus *c);

/* Adds the first part of an AppendEntries message, with at most size_max payload bytes or one
 * entry. NULL if an entry cannot be read. */
struct consensus_message *consensus_core_part(struct consensus *c, uint64_t to,
                                              const struct raft_append_entries *in,
                                              size_t size_max);

/* Adds an AppendEntries message of the core to the update, split into parts (libraft
 * workarounds: fence i, and fence a on the sending side). The parts carry all its entries; a
 * CHANGE appears only first in a part. */
int consensus_core_append(struct consensus *c, uint64_t to,
                          const struct raft_append_entries *in, bool is_deferrable);

/* Fence n (a libraft workaround): a standby never forgets its leader. Here a leader expires
 * after an election timeout without a message (Raft dissertation, 4.2.3). */
bool consensus_core_is_led(const struct consensus *c);

/* NULL if there are too many members. */
struct consensus_core_follower *consensus_core_follower(struct consensus *c, uint64_t member);

struct raft_event consensus_core_event(const struct consensus *c, enum raft_event_type type);

/* Runs one step of the core and adds its output to the update. Returns 0, an ordinary refusal,
 * or ERR_CORRUPT. */
int consensus_core_step(struct consensus *c, struct raft_event *event);

/* Submits entries that share the first one's block. The core takes ownership of the block. */
int consensus_core_submit(struct consensus *c, struct raft_entry *entries, size_t count);

/* Submits a barrier: an entry of this term that does nothing. Returns 0 or ERR_CORRUPT. */
int consensus_core_barrier(struct consensus *c);

/* Validates a membership, which libraft's decoder does not, and converts it. ERR_PROTOCOL or
 * ERR_TOO_BIG as membership_parse(). */
int consensus_core_configuration(struct span bytes, struct raft_configuration *ret_conf);

/* Fence k (a libraft workaround): a new commit index is sent only with the next entry or
 * heartbeat. This sends it as soon as a member has the entries, unless a message of this step
 * already does. */
int consensus_core_spread(struct consensus *c);
