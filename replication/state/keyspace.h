/* SPDX-License-Identifier: Apache-2.0 */
/* Keyspace: the column families of the state database and the form of their keys.
 *
 * Every key begins with the Raft group (be32). Numbers are big-endian, so that keys sort in
 * numeric order. A text ends with a NUL, which no address, name or id can contain, so keys are
 * unambiguous and the rows of one user are adjacent.
 *
 * keyspace_tag.h names the kinds of row, and docs/internals/keyspace.md lists every key.
 *
 * The hash of an origin id's key is FNV-1a (128 bits) of recipient \0 origin id. Its
 * bucket is the timestamp in units of KEYSPACE_BUCKET_US.
 * Pure; encoders clear `key` and fill it. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "replication/state/keyspace_tag.h"

enum keyspace_cf {
    KEYSPACE_CLUSTER,
    KEYSPACE_SETTINGS,
    KEYSPACE_USERS,
    KEYSPACE_COUNTERS,
    KEYSPACE_ROSTER,
    KEYSPACE_BLOCKS,
    KEYSPACE_PREFS,
    KEYSPACE_MENTIONS,
    KEYSPACE_SESSIONS,
    KEYSPACE_SESSIONS_OF,
    KEYSPACE_ENDED,
    KEYSPACE_MARKS,
    KEYSPACE_MESSAGES,
    KEYSPACE_ARCHIVE,
    KEYSPACE_ARCHIVE_BOTH,
    KEYSPACE_ARCHIVE_WITH,
    KEYSPACE_INBOX,
    KEYSPACE_ORIGIN_IDS,
    KEYSPACE_FEED,
    KEYSPACE_FEED_OF,
    KEYSPACE_PROPOSERS,
    KEYSPACE_PROPOSALS,
    KEYSPACE_TOKENS,
    KEYSPACE_ITEMS,
    KEYSPACE_ROOMS,
    KEYSPACE_PROBES,
    KEYSPACE_COMPLIANCE, /* must be last: it is created with its first row (rocks.h) */
    KEYSPACE_CF_COUNT,
};

enum {
    KEYSPACE_GROUP = 0,         /* the only Raft group so far */
    KEYSPACE_SESSION_SIZE = 16, /* bytes of a session id */
    KEYSPACE_TOKEN_SIZE = 32,   /* bytes of a join token's hash */
    KEYSPACE_AGENT_SIZE = 16,   /* bytes of a client's id */
    KEYSPACE_MARKS_CHUNK = 64,  /* stanza numbers per mark row; part of the disk format */
    /* Time span of an origin_ids bucket; part of the disk format. */
    KEYSPACE_BUCKET_US = 300 * 1000 * 1000,
};

/* The family's name on disk. It must never change. */
const char *keyspace_name(enum keyspace_cf cf);

/* NULL-terminated names of obsolete column families, dropped when found and never reused. */
const char *const *keyspace_retired(void);

#define KEYSPACE_WORD "\1" /* never in a JID */

void keyspace_cluster(struct strbuf *key, uint32_t group, enum keyspace_cluster what);
void keyspace_iterations(struct strbuf *key, uint32_t group, uint64_t iterations);
void keyspace_announcement(struct strbuf *key, uint32_t group, uint64_t kind);
/* The key prefix for all words that start with this text. Append a NUL for an exact match. */
void keyspace_word(struct strbuf *key, uint32_t group, struct span word);
void keyspace_node(struct strbuf *key, uint32_t group, uint64_t node_id);
void keyspace_spool(struct strbuf *key, uint32_t group, uint64_t node_id);
void keyspace_redundancy(struct strbuf *key, uint32_t group, struct span name);
void keyspace_team(struct strbuf *key, uint32_t group, struct span name);
void keyspace_node_event(struct strbuf *key, uint32_t group, uint64_t index, uint64_t node_id);
void keyspace_room_gone(struct strbuf *key, uint32_t group, struct span room);
/* hash: KEYSPACE_TOKEN_SIZE bytes. */
void keyspace_join_token(struct strbuf *key, uint32_t group, struct span hash);

/* settings, users, counters, prefs; also the prefix of all rows of a user. */
void keyspace_text(struct strbuf *key, uint32_t group, struct span text);

/* roster, blocks; also the prefix of the rows of archive_with. */
void keyspace_pair(struct strbuf *key, uint32_t group, struct span user, struct span contact);
/* The prefix of the rows of archive_both. The order of the two addresses does not matter. */
void keyspace_both(struct strbuf *key, uint32_t group, struct span one, struct span other);

void keyspace_mention(struct strbuf *key, uint32_t group, struct span named,
                      enum keyspace_mention what, struct span user);

/* sessions; also the prefix of a session's marks. id: KEYSPACE_SESSION_SIZE bytes. */
void keyspace_session(struct strbuf *key, uint32_t group, struct span id);
void keyspace_session_of(struct strbuf *key, uint32_t group, struct span user, struct span id);
void keyspace_ended(struct strbuf *key, uint32_t group, uint64_t ended_us, struct span id);
void keyspace_mark(struct strbuf *key, uint32_t group, struct span id, uint64_t seq);

/* agent: KEYSPACE_AGENT_SIZE bytes. */
void keyspace_token(struct strbuf *key, uint32_t group, struct span user, struct span agent);

/* The key of a node's row, or the prefix of its items' rows. With node SPAN_NONE, the prefix
 * for all nodes. */
void keyspace_item_node(struct strbuf *key, uint32_t group, struct span user,
                        enum keyspace_item what, struct span node);
void keyspace_item_id(struct strbuf *key, uint32_t group, struct span user, struct span node,
                      struct span id);
void keyspace_item_number(struct strbuf *key, uint32_t group, struct span user,
                          struct span node, uint64_t number);

/* The key of a room's row, or the prefix of its other rows. With room SPAN_NONE, the prefix for
 * all rooms. */
void keyspace_room(struct strbuf *key, uint32_t group, enum keyspace_room what,
                   struct span room);
/* The key of a row that is identified by an address or a nick. */
void keyspace_room_text(struct strbuf *key, uint32_t group, enum keyspace_room what,
                        struct span room, struct span text);
void keyspace_room_occupant(struct strbuf *key, uint32_t group, struct span room,
                            struct span session_id);
void keyspace_room_session(struct strbuf *key, uint32_t group, struct span session_id);

/* The key of a probe's row. For KEYSPACE_PROBE_VALUE, the prefix of all values of a list. */
void keyspace_probe(struct strbuf *key, uint32_t group, enum keyspace_probe what,
                    struct span name);
void keyspace_probe_value(struct strbuf *key, uint32_t group, struct span name,
                          uint64_t number);

/* messages; proposers (by node); also the prefix of the feed rows of an index and of the
 * origin_ids of a bucket. */
void keyspace_number(struct strbuf *key, uint32_t group, uint64_t number);

/* archive, inbox, feed_of. */
void keyspace_user_number(struct strbuf *key, uint32_t group, struct span user, uint64_t index);
void keyspace_archive_both(struct strbuf *key, uint32_t group, struct span one,
                           struct span other, uint64_t index);
void keyspace_archive_with(struct strbuf *key, uint32_t group, struct span user,
                           struct span contact, uint64_t index);

void keyspace_origin_id(struct strbuf *key, uint32_t group, uint64_t bucket, struct span sender,
                        struct span recipient, struct span origin_id);
/* The key prefix of a sender's rows in a bucket. */
void keyspace_origin_ids_of(struct strbuf *key, uint32_t group, uint64_t bucket,
                            struct span sender);
/* Replaces the bucket in a key. */
void keyspace_set_bucket(struct strbuf *key, uint64_t bucket);
void keyspace_feed(struct strbuf *key, uint32_t group, uint64_t index, uint32_t part);
void keyspace_proposal(struct strbuf *key, uint32_t group, uint64_t node_id, uint64_t epoch,
                       uint64_t sequence);

/* Turns a prefix into the smallest key greater than all keys with that prefix; empty if there
 * is none. */
void keyspace_after_prefix(struct strbuf *prefix);

/* The number that follows the group; 0 when the key is shorter. */
uint64_t keyspace_head_u64(struct span key);

/* The big-endian number that begins `from` bytes before the end of the key; 0 when the key
 * is shorter. */
uint64_t keyspace_tail_u64(struct span key, size_t from);

/* The nth text (from 0) after the group; SPAN_NONE if there is none. Borrowed. Not valid for
 * texts that follow binary fields. */
struct span keyspace_text_at(struct span key, unsigned nth);

/* The last `size` bytes; SPAN_NONE when the key is shorter. Borrowed. */
struct span keyspace_tail(struct span key, size_t size);
