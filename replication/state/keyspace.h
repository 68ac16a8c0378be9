/* SPDX-License-Identifier: Apache-2.0 */
/* Keyspace: the column families of the state database and the form of their keys.
 *
 * Every key begins with the Raft group (be32). Numbers are big-endian, so that byte order
 * is their order; a text ends with a zero byte, which no address, name or id can hold, so
 * that no text runs into what follows it and the rows of one user stand together.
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
 *                 'i' iterations:u64                     u64: users whose password has so many
 *                 'm' kind:u64                           AnnouncementRow
 *                 'p' team\0                             TeamRow
 *                 'r'                                    u64: how many rooms there are
 *                 'd' room\0                             u64: index of the entry that deleted
 *                                                        the room; its messages follow yet
 *                 'x'                                    u64: stamp of the last look at old
 *                                                        tokens, and the key it came to
 *   settings      name\0                                 SettingRow
 *   users         user\0                                 UserRow
 *   counters      user\0                                 CountersRow
 *   roster        user\0 contact\0                       RosterRow
 *   blocks        user\0 address\0                       BlockRow
 *   prefs         user\0                                 ArchivePrefs
 *   mentions      named\0 what:u8 user\0                 empty: who has rows about `named`
 *                                                        (enum keyspace_mention)
 *                 \0 'A'..'Z' …                          configuration objects: see
 *                                                        read_object.h
 *   sessions      session:16                             SessionRow
 *   sessions_of   user\0 session:16                      empty
 *   ended         ended_us:u64 session:16                empty
 *   marks         session:16 seq:u64                     MarkRow: of the seqs from this one,
 *                                                        a multiple of 64, to before the next
 *   messages      index:u64                              MessageRow
 *   archive       user\0 index:u64                       ArchiveRow
 *   archive_both  one\0 other\0 index:u64               u64: stamp; in the archives of both,
 *                                                        the lesser address stands first
 *   archive_with  user\0 contact\0 index:u64             u64: stamp; in the user's alone
 *   inbox         user\0 index:u64                       InboxRow
 *   origin_ids    bucket:u64 sender\0 hash:16            DedupeRow
 *   feed          index:u64 part:u32                     FeedRow
 *   feed_of       user\0 index:u64                       empty: the user's messages that no
 *                                                        archive row leads to
 *   proposers     node:u64                               ProposerRow
 *   proposals     node:u64 epoch:u64 sequence:u64        Result
 *   tokens        user\0 agent:16                        TokenRow
 *   items         user\0 'c' node\0                      ItemNodeRow
 *                 user\0 'i' node\0 id\0                 u64: the item's number
 *                 user\0 'n' node\0 number:u64           ItemRow, in the order of publication
 *   rooms         'r' room\0                            RoomRow
 *                 'm' room\0 address\0                  RoomMemberRow
 *                 'k' room\0 nick\0                     the address that has it reserved
 *                 'o' room\0 session:16                 RoomOccupantRow
 *                 'n' room\0 nick\0                     RoomNickRow
 *                 's' session:16                        RoomSessionRow
 *                 'v' room\0                            RoomVcard
 *   probes        'r' name\0                            a register's value
 *                 'c' name\0                            u64: a counter's sum
 *                 'l' name\0                            u64: how many values a list has
 *                 'v' name\0 number:u64                 one of them, from number 1
 *                 'n' \0                                u64: how many rows all these are
 *
 * The hash of an origin id's key is FNV-1a (128 bits) of recipient \0 origin id, its
 * bucket the stamp in units of KEYSPACE_BUCKET_US.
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
    KEYSPACE_CF_COUNT,
};

enum {
    KEYSPACE_GROUP = 0,         /* the only Raft group so far */
    KEYSPACE_SESSION_SIZE = 16, /* bytes of a session id */
    KEYSPACE_TOKEN_SIZE = 32,   /* bytes of the hash of a join token */
    KEYSPACE_AGENT_SIZE = 16,   /* bytes that name a client of a user */
    KEYSPACE_MARKS_CHUNK = 64,  /* stanza numbers of a row of marks; stored, never changed */
    KEYSPACE_BUCKET_US = 300 * 1000 * 1000, /* stamps of a bucket of origin_ids; the same */
};

/* The family's name on disk, stable for ever. */
const char *keyspace_name(enum keyspace_cf cf);

/* NULL-terminated names of obsolete column families, dropped when found and never reused. */
const char *const *keyspace_retired(void);

/* What a mention row stands for. */
enum keyspace_mention {
    KEYSPACE_MENTION_ARCHIVE = 'a', /* user has archive rows with the named */
    KEYSPACE_MENTION_BLOCK = 'b',   /* user blocks the named */
    KEYSPACE_MENTION_ROSTER = 'r',  /* user has a roster row of the named */
    KEYSPACE_MENTION_ROOM = 'm',    /* user is a room, and the named a member or outcast */
    KEYSPACE_MENTION_PUBSUB = 'n',  /* user is a pubsub service node that lists the named */
    KEYSPACE_MENTION_WORD = 'w', /* named: KEYSPACE_WORD, which no address holds, and a word */
    KEYSPACE_MENTION_POLICY = 'p', /* named: empty; user has had an archive policy, or a team */
    KEYSPACE_MENTION_TEAM = 't',   /* named: a team; user is in it */
};

#define KEYSPACE_WORD "\1"

void keyspace_cluster(struct strbuf *key, uint32_t group, char what);
void keyspace_iterations(struct strbuf *key, uint32_t group, uint64_t iterations);
void keyspace_announcement(struct strbuf *key, uint32_t group, uint64_t kind);
/* The prefix of the rows of all words that begin like this; with a NUL: of this word. */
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
/* The prefix of the rows of archive_both, whichever of the two is named first. */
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

/* Which rows of a user's items. */
enum keyspace_item {
    KEYSPACE_ITEM_NODE = 'c',
    KEYSPACE_ITEM_ID = 'i',
    KEYSPACE_ITEM_NUMBER = 'n',
};
/* The row of a node; the prefix of those of its items; node SPAN_NONE: of those of all nodes.
 */
void keyspace_item_node(struct strbuf *key, uint32_t group, struct span user,
                        enum keyspace_item what, struct span node);
void keyspace_item_id(struct strbuf *key, uint32_t group, struct span user, struct span node,
                      struct span id);
void keyspace_item_number(struct strbuf *key, uint32_t group, struct span user,
                          struct span node, uint64_t number);

/* Which rows of rooms. */
enum keyspace_room {
    KEYSPACE_ROOM = 'r',
    KEYSPACE_ROOM_MEMBER = 'm',
    KEYSPACE_ROOM_RESERVED = 'k',
    KEYSPACE_ROOM_OCCUPANT = 'o',
    KEYSPACE_ROOM_NICK = 'n',
    KEYSPACE_ROOM_SESSION = 's',
    KEYSPACE_ROOM_VCARD = 'v',
};
/* The row of a room; the prefix of its other rows; room SPAN_NONE: of the rows of all rooms. */
void keyspace_room(struct strbuf *key, uint32_t group, enum keyspace_room what,
                   struct span room);
/* Rows that an address or a nick names. */
void keyspace_room_text(struct strbuf *key, uint32_t group, enum keyspace_room what,
                        struct span room, struct span text);
void keyspace_room_occupant(struct strbuf *key, uint32_t group, struct span room,
                            struct span session_id);
void keyspace_room_session(struct strbuf *key, uint32_t group, struct span session_id);

/* Which rows of probes. */
enum keyspace_probe {
    KEYSPACE_PROBE_REGISTER = 'r',
    KEYSPACE_PROBE_COUNTER = 'c',
    KEYSPACE_PROBE_LIST = 'l',
    KEYSPACE_PROBE_VALUE = 'v',
    KEYSPACE_PROBE_COUNT = 'n', /* name: empty */
};
/* A row; of KEYSPACE_PROBE_VALUE, the prefix of all values of a list. */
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
/* Moves the key to another bucket. */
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

/* The nth text (from 0) behind the group; SPAN_NONE when there is none. Borrowed. Do not
 * ask for texts behind binary fields. */
struct span keyspace_text_at(struct span key, unsigned nth);

/* The last `size` bytes; SPAN_NONE when the key is shorter. Borrowed. */
struct span keyspace_tail(struct span key, size_t size);
