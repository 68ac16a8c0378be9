/* SPDX-License-Identifier: Apache-2.0 */
/* Keyspace: the column families of the state database and the form of their keys.
 *
 * Every key begins with the Raft group (be32). Numbers are big-endian, so that keys sort in
 * numeric order. A text ends with a NUL, which no address, name or id can contain, so keys are
 * unambiguous and the rows of one user are adjacent.
 *
 *   family        key after the group                    value
 *   cluster       'c'                                    ClusterRow
 *                 'n' node:u64                           NodeRow
 *                 'a'                                    AuthorityRow
 *                 'j' hash:32                            JoinTokenRow
 *                 'g' name\0                             GroupRow
 *                 'v' index:u64 node:u64                 NodeEventRow
 *                 'e' 'f' 'o'                            u64: rows of ended, feed and
 *                                                        origin_ids below it are trimmed
 *                 't'                                    u64: messages up to it have left
 *                                                        every archive
 *                 's' node:u64                           u64: last committed spool sequence
 *                 'k'                                    TicketKeyRow
 *                 'i' iterations:u64                     u64: users with this iteration count
 *                 'm' kind:u64                           AnnouncementRow
 *                 'p' team\0                             TeamRow
 *                 'r'                                    u64: number of rooms
 *                 'd' room\0                             u64: index of the entry that deleted
 *                                                        the room, while its messages remain
 *                 'h', 'w'                               see read_address.h
 *                 'C'                                    ComplianceState
 *                 'x'                                    u64: time of the last scan for expired
 *                                                        tokens, and the key where it ended
 *   settings      name\0                                 SettingRow
 *   users         user\0                                 UserRow
 *   counters      user\0                                 CountersRow
 *   roster        user\0 contact\0                       RosterRow
 *   blocks        user\0 address\0                       BlockRow
 *   prefs         user\0                                 ArchivePrefs
 *   mentions      named\0 what:u8 user\0                 empty: user has rows about `named`
 *                                                        (enum keyspace_mention)
 *                 \0 'A'..'Z' …                          configuration objects: see
 *                                                        read_object.h
 *   sessions      session:16                             SessionRow
 *   sessions_of   user\0 session:16                      empty
 *   ended         ended_us:u64 session:16                empty
 *   marks         session:16 seq:u64                     MarkRow: the 64 stanza numbers from
 *                                                        seq on, which is a multiple of 64
 *   messages      index:u64                              MessageRow
 *   archive       user\0 index:u64                       ArchiveRow
 *   archive_both  one\0 other\0 index:u64               u64: timestamp; in both archives;
 *                                                        the lower address comes first
 *   archive_with  user\0 contact\0 index:u64             u64: timestamp; only in user's archive
 *   inbox         user\0 index:u64                       InboxRow
 *   origin_ids    bucket:u64 sender\0 hash:16            DedupeRow
 *                 bucket:u64 \0 hash:16                  u64: a federated message's arrival
 *   feed          index:u64 part:u32                     FeedRow
 *   feed_of       user\0 index:u64                       empty: the user's messages that no
 *                                                        archive row refers to
 *   proposers     node:u64                               ProposerRow
 *   proposals     node:u64 epoch:u64 sequence:u64        Result
 *   tokens        user\0 agent:16                        TokenRow
 *   items         user\0 'c' node\0                      ItemNodeRow
 *                 user\0 'i' node\0 id\0                 u64: the item's number
 *                 user\0 'n' node\0 number:u64           ItemRow, in the order of publication
 *   rooms         'r' room\0                            RoomRow
 *                 'm' room\0 address\0                  RoomMemberRow
 *                 'k' room\0 nick\0                     the address that reserved the nick
 *                 'o' room\0 session:16                 RoomOccupantRow
 *                 'n' room\0 nick\0                     RoomNickRow
 *                 'p' room\0 user\0                     u64: the user's sessions in the room
 *                 's' session:16                        RoomSessionRow
 *                 'v' room\0                            RoomVcard
 *                 't' until:u64 room                    empty: when a tombstone expires
 *   probes        'r' name\0                            a register's value
 *                 'c' name\0                            u64: a counter's sum
 *                 'l' name\0                            u64: a list's length
 *                 'v' name\0 number:u64                 a list value, numbered from 1
 *                 'n' \0                                u64: total number of probe rows
 *   compliance    index:u64                              ComplianceRow
 *
 * The hash of an origin id's key is FNV-1a (128 bits) of recipient \0 origin id. Its
 * bucket is the timestamp in units of KEYSPACE_BUCKET_US.
 * Pure; encoders clear `key` and fill it. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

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

/* The type of a mention row, whose key has a `named` text and a `user`. */
enum keyspace_mention {
    KEYSPACE_MENTION_ARCHIVE = 'a', /* user has archived messages with named */
    KEYSPACE_MENTION_BLOCK = 'b',   /* user blocks named */
    KEYSPACE_MENTION_ROSTER = 'r',  /* user has a roster row for named */
    KEYSPACE_MENTION_ROOM = 'm',    /* user is a room; named is a member or outcast */
    KEYSPACE_MENTION_PUBSUB = 'n',  /* user is a pubsub node that lists named */
    KEYSPACE_MENTION_WORD = 'w',    /* named is KEYSPACE_WORD (never in a JID) and a word */
    KEYSPACE_MENTION_POLICY = 'p',  /* named is empty; user has had a policy or team */
    KEYSPACE_MENTION_FILE = 'f',    /* named is empty; user is a file ID (ComplianceFileRow) */
    KEYSPACE_MENTION_TEAM = 't',    /* named is a team; user is a member */
    KEYSPACE_MENTION_TEAM_ROOM = 'g', /* named is a team; user is a room that has it */
    KEYSPACE_MENTION_UPLOAD = 'o',    /* named is empty; user is a file ID (read_upload.h) */
    KEYSPACE_MENTION_UPLOADER = 'u',  /* named is empty; user is an account's ID */
};

#define KEYSPACE_WORD "\1"

void keyspace_cluster(struct strbuf *key, uint32_t group, char what);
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

/* Row types in the items family. */
enum keyspace_item {
    KEYSPACE_ITEM_NODE = 'c',
    KEYSPACE_ITEM_ID = 'i',
    KEYSPACE_ITEM_NUMBER = 'n',
};
/* The key of a node's row, or the prefix of its items' rows. With node SPAN_NONE, the prefix
 * for all nodes. */
void keyspace_item_node(struct strbuf *key, uint32_t group, struct span user,
                        enum keyspace_item what, struct span node);
void keyspace_item_id(struct strbuf *key, uint32_t group, struct span user, struct span node,
                      struct span id);
void keyspace_item_number(struct strbuf *key, uint32_t group, struct span user,
                          struct span node, uint64_t number);

/* Row types in the rooms family. */
enum keyspace_room {
    KEYSPACE_ROOM = 'r',
    KEYSPACE_ROOM_MEMBER = 'm',
    KEYSPACE_ROOM_RESERVED = 'k',
    KEYSPACE_ROOM_OCCUPANT = 'o',
    KEYSPACE_ROOM_NICK = 'n',
    KEYSPACE_ROOM_PERSON = 'p',
    KEYSPACE_ROOM_SESSION = 's',
    KEYSPACE_ROOM_VCARD = 'v',
    KEYSPACE_ROOM_TOMBSTONE = 't',
};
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

/* Row types in the probes family. */
enum keyspace_probe {
    KEYSPACE_PROBE_REGISTER = 'r',
    KEYSPACE_PROBE_COUNTER = 'c',
    KEYSPACE_PROBE_LIST = 'l',
    KEYSPACE_PROBE_VALUE = 'v',
    KEYSPACE_PROBE_COUNT = 'n', /* name: empty */
};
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
