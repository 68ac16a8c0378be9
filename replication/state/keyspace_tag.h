/* SPDX-License-Identifier: Apache-2.0 */
/* The tags in the keys of the state database: the bytes that distinguish the kinds of row
 * within a column family. docs/internals/keyspace.md has the whole key and the value of each.
 *
 * Tags are part of the disk format. They are listed in macros so that test_keyspace.c can check
 * that no two kinds of row share a prefix. */
#pragma once

#define KEYSPACE_TAG_CONSTANT(name, tag) name = (tag),

/* The family `cluster`: the first byte. */
#define KEYSPACE_CLUSTER_TAGS(X)                                                               \
    X(KEYSPACE_CLUSTER_ROW, 'c')                                                               \
    X(KEYSPACE_CLUSTER_NODE, 'n')                                                              \
    X(KEYSPACE_CLUSTER_AUTHORITY, 'a')                                                         \
    X(KEYSPACE_CLUSTER_JOIN_TOKEN, 'j')                                                        \
    X(KEYSPACE_CLUSTER_GROUP, 'g')                                                             \
    X(KEYSPACE_CLUSTER_NODE_EVENT, 'v')                                                        \
    X(KEYSPACE_CLUSTER_ENDED_TRIM, 'e')                                                        \
    X(KEYSPACE_CLUSTER_FEED_TRIM, 'f')                                                         \
    X(KEYSPACE_CLUSTER_ORIGIN_TRIM, 'o')                                                       \
    X(KEYSPACE_CLUSTER_ARCHIVE_TRIM, 't')                                                      \
    X(KEYSPACE_CLUSTER_SPOOL, 's')                                                             \
    X(KEYSPACE_CLUSTER_TICKET_KEY, 'k')                                                        \
    X(KEYSPACE_CLUSTER_ITERATIONS, 'i')                                                        \
    X(KEYSPACE_CLUSTER_ANNOUNCEMENT, 'm')                                                      \
    X(KEYSPACE_CLUSTER_TEAM, 'p')                                                              \
    X(KEYSPACE_CLUSTER_ROOM_COUNT, 'r')                                                        \
    X(KEYSPACE_CLUSTER_ROOM_GONE, 'd')                                                         \
    X(KEYSPACE_CLUSTER_RETRACTION, 'q')                                                        \
    X(KEYSPACE_CLUSTER_PURGE, 'u')                                                             \
    X(KEYSPACE_CLUSTER_ADDRESS, 'h')                                                           \
    X(KEYSPACE_CLUSTER_LAST_RENAME, 'w')                                                       \
    X(KEYSPACE_CLUSTER_BULK_NAMES, 'N')                                                        \
    X(KEYSPACE_CLUSTER_TOKEN_SCAN, 'x')                                                        \
    X(KEYSPACE_CLUSTER_PREFS_SCAN, 'y')                                                        \
    X(KEYSPACE_CLUSTER_FILE_SCAN, 'F')                                                         \
    X(KEYSPACE_CLUSTER_COMPLIANCE, 'C')                                                        \
    X(KEYSPACE_CLUSTER_GRACE, 'G')                                                             \
    X(KEYSPACE_CLUSTER_EXPIRY, 'E')                                                            \
    X(KEYSPACE_CLUSTER_GENERATIONS, 'I')                                                       \
    X(KEYSPACE_CLUSTER_CROSSING, 'X')                                                          \
    X(KEYSPACE_CLUSTER_CROSSING_END, 'Z')                                                      \
    X(KEYSPACE_CLUSTER_GUEST_DUE, 'Q')                                                         \
    X(KEYSPACE_CLUSTER_WALL, 'W')                                                              \
    X(KEYSPACE_CLUSTER_TIME, 'T')                                                              \
    X(KEYSPACE_CLUSTER_READ_BASELINE, 'L')
enum keyspace_cluster { KEYSPACE_CLUSTER_TAGS(KEYSPACE_TAG_CONSTANT) };

/* After KEYSPACE_CLUSTER_WALL (read_wall.h). */
#define KEYSPACE_WALL_TAGS(X)                                                                  \
    X(KEYSPACE_WALL_HEAD, 'h')                                                                 \
    X(KEYSPACE_WALL_TABLE, 'l')                                                                \
    X(KEYSPACE_WALL_TEAM, 't') /* a team's label */                                            \
    X(KEYSPACE_WALL_DOMAIN, 'd')
enum keyspace_wall { KEYSPACE_WALL_TAGS(KEYSPACE_TAG_CONSTANT) };

/* The family `mentions`: the byte between the texts `named` and `user`. The tags of
 * objects and contact groups are in the same place, after an empty `named`. */
#define KEYSPACE_MENTION_TAGS(X)                                                               \
    X(KEYSPACE_MENTION_ARCHIVE, 'a')   /* user has archived messages with named */             \
    X(KEYSPACE_MENTION_BLOCK, 'b')     /* user blocks named */                                 \
    X(KEYSPACE_MENTION_PREFS, 'y')     /* user's archive preferences list named */             \
    X(KEYSPACE_MENTION_ROSTER, 'r')    /* user has a roster row for named */                   \
    X(KEYSPACE_MENTION_ROOM, 'm')      /* user is a room; named is a member or outcast */      \
    X(KEYSPACE_MENTION_PUBSUB, 'n')    /* user is a pubsub node that lists named */            \
    X(KEYSPACE_MENTION_PEP, 'S')       /* user is OWNER/NODE; named is a subscriber */         \
    X(KEYSPACE_MENTION_WORD, 'w')      /* named is KEYSPACE_WORD and a word */                 \
    X(KEYSPACE_MENTION_POLICY, 'p')    /* named is empty; user has had a policy or team */     \
    X(KEYSPACE_MENTION_HOLD, 'H')      /* named is empty; user has a hold (read_hold.h) */     \
    X(KEYSPACE_MENTION_FILE, 'f')      /* named is empty; user is a recorded file ID */        \
    X(KEYSPACE_MENTION_TEAM, 't')      /* named is a team; user is a member */                 \
    X(KEYSPACE_MENTION_TEAM_ROOM, 'g') /* named is a team; user is a room that has it */       \
    X(KEYSPACE_MENTION_UPLOAD, 'o')    /* named is empty; user is a file ID */                 \
    X(KEYSPACE_MENTION_UPLOADER, 'u')  /* named is empty; user is an account's ID */           \
    X(KEYSPACE_MENTION_WITHDRAWN, 'W') /* named is empty; user is a removed file's ID */       \
    X(KEYSPACE_MENTION_DELETED, 'd')   /* named is empty; a keyspace_deletion follows */       \
    X(KEYSPACE_MENTION_SOURCE, 's')    /* named is empty; a keyspace_source follows */         \
    X(KEYSPACE_MENTION_REMOVAL, 'D')   /* named is empty; a keyspace_removal follows */        \
    X(KEYSPACE_MENTION_REVIEW, 'Q')    /* named is empty; a keyspace_review follows */         \
    X(KEYSPACE_MENTION_PEER, 'P')      /* named is empty; a keyspace_peer follows */
enum keyspace_mention { KEYSPACE_MENTION_TAGS(KEYSPACE_TAG_CONSTANT) };

/* Configuration objects (read_object.h). */
#define KEYSPACE_OBJECT_TAGS(X)                                                                \
    X(KEYSPACE_OBJECT_ROW, 'O')                                                                \
    X(KEYSPACE_OBJECT_UNIQUE, 'U')                                                             \
    X(KEYSPACE_OBJECT_INDEX, 'K')                                                              \
    X(KEYSPACE_OBJECT_REFERENCE, 'R')                                                          \
    X(KEYSPACE_OBJECT_EXPIRY, 'X')                                                             \
    X(KEYSPACE_OBJECT_VERSION, 'V')
enum keyspace_object { KEYSPACE_OBJECT_TAGS(KEYSPACE_TAG_CONSTANT) };

/* Contact groups (read_contact_group.h). */
#define KEYSPACE_CONTACT_GROUP_TAGS(X)                                                         \
    X(KEYSPACE_CONTACT_GROUP_ROW, 'c')                                                         \
    X(KEYSPACE_CONTACT_GROUP_MEMBERS, 'e') /* the value is the name of the roster item */      \
    X(KEYSPACE_CONTACT_GROUP_WATCHERS, 'v')                                                    \
    X(KEYSPACE_CONTACT_GROUP_NAMES, 'q')
enum keyspace_contact_group { KEYSPACE_CONTACT_GROUP_TAGS(KEYSPACE_TAG_CONSTANT) };

/* After KEYSPACE_MENTION_PEER (read_peer.h). */
#define KEYSPACE_PEER_TAGS(X)                                                                  \
    X(KEYSPACE_PEER_IDENTITY, 'i')                                                             \
    X(KEYSPACE_PEER_FEDERATION, 'f')                                                           \
    X(KEYSPACE_PEER_LIST, 'l')                                                                 \
    X(KEYSPACE_PEER_ROW, 'p')                                                                  \
    X(KEYSPACE_PEER_QUEUE, 'q')                                                                \
    X(KEYSPACE_PEER_OUTBOX, 'o')                                                               \
    X(KEYSPACE_PEER_ENTRY, 'e')                                                                \
    X(KEYSPACE_PEER_HOME, 'h')                                                                 \
    X(KEYSPACE_PEER_DUPLICATE, 'x')                                                            \
    X(KEYSPACE_PEER_WORD, 'w')                                                                 \
    X(KEYSPACE_PEER_KEY, 'k')                                                                  \
    X(KEYSPACE_PEER_MOVE, 'm')                                                                 \
    X(KEYSPACE_PEER_COMPARISON, 'c')                                                           \
    X(KEYSPACE_PEER_ACCOUNT, 'a')                                                              \
    X(KEYSPACE_PEER_LOST_ACCOUNT, 'g')                                                         \
    X(KEYSPACE_PEER_UNCLAIMED, 's')                                                            \
    X(KEYSPACE_PEER_PENDING_MOVE, 'M')                                                         \
    X(KEYSPACE_PEER_ROOM_SEQUENCE, 'u')                                                        \
    X(KEYSPACE_PEER_ROOM_ENTRY, 'n')
enum keyspace_peer { KEYSPACE_PEER_TAGS(KEYSPACE_TAG_CONSTANT) };

/* After KEYSPACE_MENTION_REMOVAL (read_removal.h). */
#define KEYSPACE_REMOVAL_TAGS(X)                                                               \
    X(KEYSPACE_REMOVAL_ROW, 'r')                                                               \
    X(KEYSPACE_REMOVAL_PART, 'p')                                                              \
    X(KEYSPACE_REMOVAL_NAME, 'n')                                                              \
    X(KEYSPACE_REMOVAL_IDENTITY, 'a')                                                          \
    X(KEYSPACE_REMOVAL_TEAM, 't')                                                              \
    X(KEYSPACE_REMOVAL_INBOX, 'i')
enum keyspace_removal { KEYSPACE_REMOVAL_TAGS(KEYSPACE_TAG_CONSTANT) };

/* After KEYSPACE_MENTION_REVIEW (read_review.h). */
#define KEYSPACE_REVIEW_TAGS(X)                                                                \
    X(KEYSPACE_REVIEW_COUNTS, 'n')                                                             \
    X(KEYSPACE_REVIEW_OPEN, 'o')                                                               \
    X(KEYSPACE_REVIEW_CLOSED, 'c')                                                             \
    X(KEYSPACE_REVIEW_DIGEST, 'd')
enum keyspace_review { KEYSPACE_REVIEW_TAGS(KEYSPACE_TAG_CONSTANT) };

/* After KEYSPACE_MENTION_SOURCE (read_source.h). A room is named by its former address. */
#define KEYSPACE_SOURCE_TAGS(X)                                                                \
    X(KEYSPACE_SOURCE_OPTIONS, 'o')  /* room */                                                \
    X(KEYSPACE_SOURCE_SUBJECT, 's')  /* room */                                                \
    X(KEYSPACE_SOURCE_MEMBERS, 'l')  /* room: the date of its affiliations */                  \
    X(KEYSPACE_SOURCE_MEMBER, 'm')   /* room, address */                                       \
    X(KEYSPACE_SOURCE_BOOKMARK, 'b') /* room, user */                                          \
    X(KEYSPACE_SOURCE_IMPORTED, 'i') /* account, item: `user import` has met it */             \
    X(KEYSPACE_SOURCE_USER, 'u')     /* the user's UUID */                                     \
    X(KEYSPACE_SOURCE_CONTACTS, 'r') /* user: the date of the contact list, and its rows */    \
    X(KEYSPACE_SOURCE_CONTACT, 'c')  /* user, contact */
enum keyspace_source { KEYSPACE_SOURCE_TAGS(KEYSPACE_TAG_CONSTANT) };

/* After KEYSPACE_MENTION_DELETED (read_history.h). */
#define KEYSPACE_DELETION_TAGS(X)                                                              \
    X(KEYSPACE_DELETION_TRIMMED, 't')   /* live messages of an archive, or of all */           \
    X(KEYSPACE_DELETION_RETRACTED, 'r') /* one message (read_retraction.h) */                  \
    X(KEYSPACE_DELETION_PURGED, 'p')    /* of one archive, on purpose */                       \
    X(KEYSPACE_DELETION_REMOVED, 'o')   /* its owner, on purpose; log indexes, not times */    \
    X(KEYSPACE_DELETION_ERASED, 'e')    /* a user, with the other side of each conversation */
enum keyspace_deletion { KEYSPACE_DELETION_TAGS(KEYSPACE_TAG_CONSTANT) };

/* The family `archive_with`: the byte after an empty user (read_history.h). */
#define KEYSPACE_HISTORY_TAGS(X)                                                               \
    X(KEYSPACE_HISTORY_IMPORTED, 'i')                                                          \
    X(KEYSPACE_HISTORY_ARCHIVED, 'a')                                                          \
    X(KEYSPACE_HISTORY_RECORDED, 'r')
enum keyspace_history { KEYSPACE_HISTORY_TAGS(KEYSPACE_TAG_CONSTANT) };

/* The family `items`: the byte after the user. */
#define KEYSPACE_ITEM_TAGS(X)                                                                  \
    X(KEYSPACE_ITEM_NODE, 'c')                                                                 \
    X(KEYSPACE_ITEM_ID, 'i')                                                                   \
    X(KEYSPACE_ITEM_NUMBER, 'n')
enum keyspace_item { KEYSPACE_ITEM_TAGS(KEYSPACE_TAG_CONSTANT) };

/* The family `rooms`: the first byte. */
#define KEYSPACE_ROOM_TAGS(X)                                                                  \
    X(KEYSPACE_ROOM, 'r')                                                                      \
    X(KEYSPACE_ROOM_MEMBER, 'm')                                                               \
    X(KEYSPACE_ROOM_RESERVED, 'k')                                                             \
    X(KEYSPACE_ROOM_OCCUPANT, 'o')                                                             \
    X(KEYSPACE_ROOM_NICK, 'n')                                                                 \
    X(KEYSPACE_ROOM_PERSON, 'p')                                                               \
    X(KEYSPACE_ROOM_PAST_MEMBER, 'M')                                                          \
    X(KEYSPACE_ROOM_PAST_TEAM, 'T')                                                            \
    X(KEYSPACE_ROOM_PAST_TEAM_USER, 'U')                                                       \
    X(KEYSPACE_ROOM_VISIT, 'V')                                                                \
    X(KEYSPACE_ROOM_VISITOR, 'W')                                                              \
    X(KEYSPACE_ROOM_HELD, 'H')                                                                 \
    X(KEYSPACE_ROOM_SESSION, 's')                                                              \
    X(KEYSPACE_ROOM_VCARD, 'v')                                                                \
    X(KEYSPACE_ROOM_TOMBSTONE, 't')
enum keyspace_room { KEYSPACE_ROOM_TAGS(KEYSPACE_TAG_CONSTANT) };

/* The family `probes`: the first byte. */
#define KEYSPACE_PROBE_TAGS(X)                                                                 \
    X(KEYSPACE_PROBE_REGISTER, 'r')                                                            \
    X(KEYSPACE_PROBE_COUNTER, 'c')                                                             \
    X(KEYSPACE_PROBE_LIST, 'l')                                                                \
    X(KEYSPACE_PROBE_VALUE, 'v')                                                               \
    X(KEYSPACE_PROBE_COUNT, 'n') /* name: empty */
enum keyspace_probe { KEYSPACE_PROBE_TAGS(KEYSPACE_TAG_CONSTANT) };
