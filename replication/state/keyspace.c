/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/keyspace.h"

#include <assert.h>

static const char *const keyspace_names[KEYSPACE_CF_COUNT] = {
    [KEYSPACE_CLUSTER] = "cluster",
    [KEYSPACE_SETTINGS] = "settings",
    [KEYSPACE_USERS] = "users",
    [KEYSPACE_COUNTERS] = "counters",
    [KEYSPACE_ROSTER] = "roster",
    [KEYSPACE_BLOCKS] = "blocks",
    [KEYSPACE_PREFS] = "prefs",
    [KEYSPACE_MENTIONS] = "mentions",
    [KEYSPACE_SESSIONS] = "sessions",
    [KEYSPACE_SESSIONS_OF] = "sessions_of",
    [KEYSPACE_ENDED] = "ended",
    [KEYSPACE_MARKS] = "marks",
    [KEYSPACE_MESSAGES] = "messages",
    [KEYSPACE_ARCHIVE] = "archive",
    [KEYSPACE_ARCHIVE_BOTH] = "archive_both",
    [KEYSPACE_ARCHIVE_WITH] = "archive_with",
    [KEYSPACE_INBOX] = "inbox",
    [KEYSPACE_ORIGIN_IDS] = "origin_ids",
    [KEYSPACE_FEED] = "feed",
    [KEYSPACE_FEED_OF] = "feed_of",
    [KEYSPACE_PROPOSERS] = "proposers",
    [KEYSPACE_PROPOSALS] = "proposals",
    [KEYSPACE_TOKENS] = "tokens",
    [KEYSPACE_ITEMS] = "items",
    [KEYSPACE_ROOMS] = "rooms",
    [KEYSPACE_PROBES] = "probes",
    [KEYSPACE_COMPLIANCE] = "compliance",
};

enum { KEYSPACE_GROUP_SIZE = 4, KEYSPACE_NUMBER_SIZE = 8 };

const char *keyspace_name(enum keyspace_cf cf)
{
    assert(cf < KEYSPACE_CF_COUNT);
    return keyspace_names[cf];
}

const char *const *keyspace_retired(void)
{
    static const char *const names[] = {"dedupe", "dedupe_age", NULL};
    return names;
}

static void keyspace_begin(struct strbuf *key, uint32_t group)
{
    strbuf_clear(key);
    strbuf_add_u32be(key, group);
}

static void keyspace_add_text(struct strbuf *key, struct span text)
{
    strbuf_add(key, text);
    strbuf_add_byte(key, '\0');
}

static void keyspace_tagged(struct strbuf *key, uint32_t group, char tag)
{
    keyspace_begin(key, group);
    strbuf_add_byte(key, tag);
}

void keyspace_cluster(struct strbuf *key, uint32_t group, enum keyspace_cluster what)
{
    keyspace_tagged(key, group, (char)what);
}

void keyspace_iterations(struct strbuf *key, uint32_t group, uint64_t iterations)
{
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_ITERATIONS);
    strbuf_add_u64be(key, iterations);
}

void keyspace_announcement(struct strbuf *key, uint32_t group, uint64_t kind)
{
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_ANNOUNCEMENT);
    strbuf_add_u64be(key, kind);
}

void keyspace_word(struct strbuf *key, uint32_t group, struct span word)
{
    keyspace_begin(key, group);
    strbuf_add_text(key, KEYSPACE_WORD);
    strbuf_add(key, word);
}

void keyspace_node(struct strbuf *key, uint32_t group, uint64_t node_id)
{
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_NODE);
    strbuf_add_u64be(key, node_id);
}

void keyspace_spool(struct strbuf *key, uint32_t group, uint64_t node_id)
{
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_SPOOL);
    strbuf_add_u64be(key, node_id);
}

void keyspace_redundancy(struct strbuf *key, uint32_t group, struct span name)
{
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_GROUP);
    keyspace_add_text(key, name);
}

void keyspace_team(struct strbuf *key, uint32_t group, struct span name)
{
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_TEAM);
    keyspace_add_text(key, name);
}

void keyspace_room_gone(struct strbuf *key, uint32_t group, struct span room)
{
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_ROOM_GONE);
    keyspace_add_text(key, room);
}

void keyspace_node_event(struct strbuf *key, uint32_t group, uint64_t index, uint64_t node_id)
{
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_NODE_EVENT);
    strbuf_add_u64be(key, index);
    strbuf_add_u64be(key, node_id);
}

void keyspace_join_token(struct strbuf *key, uint32_t group, struct span hash)
{
    assert(hash.size == KEYSPACE_TOKEN_SIZE);
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_JOIN_TOKEN);
    strbuf_add(key, hash);
}

void keyspace_text(struct strbuf *key, uint32_t group, struct span text)
{
    keyspace_begin(key, group);
    keyspace_add_text(key, text);
}

void keyspace_pair(struct strbuf *key, uint32_t group, struct span user, struct span contact)
{
    keyspace_text(key, group, user);
    keyspace_add_text(key, contact);
}

void keyspace_both(struct strbuf *key, uint32_t group, struct span one, struct span other)
{
    const bool is_lesser = span_compare(one, other) <= 0;
    keyspace_pair(key, group, is_lesser ? one : other, is_lesser ? other : one);
}

void keyspace_mention(struct strbuf *key, uint32_t group, struct span named,
                      enum keyspace_mention what, struct span user)
{
    keyspace_text(key, group, named);
    strbuf_add_byte(key, (char)what);
    keyspace_add_text(key, user);
}

void keyspace_session(struct strbuf *key, uint32_t group, struct span id)
{
    assert(id.size == KEYSPACE_SESSION_SIZE);
    keyspace_begin(key, group);
    strbuf_add(key, id);
}

void keyspace_session_of(struct strbuf *key, uint32_t group, struct span user, struct span id)
{
    assert(id.size == KEYSPACE_SESSION_SIZE);
    keyspace_text(key, group, user);
    strbuf_add(key, id);
}

void keyspace_ended(struct strbuf *key, uint32_t group, uint64_t ended_us, struct span id)
{
    assert(id.size == KEYSPACE_SESSION_SIZE);
    keyspace_number(key, group, ended_us);
    strbuf_add(key, id);
}

void keyspace_mark(struct strbuf *key, uint32_t group, struct span id, uint64_t seq)
{
    keyspace_session(key, group, id);
    strbuf_add_u64be(key, seq);
}

void keyspace_token(struct strbuf *key, uint32_t group, struct span user, struct span agent)
{
    assert(agent.size == KEYSPACE_AGENT_SIZE);
    keyspace_text(key, group, user);
    strbuf_add(key, agent);
}

void keyspace_item_node(struct strbuf *key, uint32_t group, struct span user,
                        enum keyspace_item what, struct span node)
{
    keyspace_text(key, group, user);
    strbuf_add_byte(key, (char)what);
    if (!span_is_none(node))
        keyspace_add_text(key, node);
}

void keyspace_item_id(struct strbuf *key, uint32_t group, struct span user, struct span node,
                      struct span id)
{
    keyspace_item_node(key, group, user, KEYSPACE_ITEM_ID, node);
    keyspace_add_text(key, id);
}

void keyspace_item_number(struct strbuf *key, uint32_t group, struct span user,
                          struct span node, uint64_t number)
{
    keyspace_item_node(key, group, user, KEYSPACE_ITEM_NUMBER, node);
    strbuf_add_u64be(key, number);
}

void keyspace_room(struct strbuf *key, uint32_t group, enum keyspace_room what,
                   struct span room)
{
    keyspace_tagged(key, group, (char)what);
    if (!span_is_none(room))
        keyspace_add_text(key, room);
}

void keyspace_room_text(struct strbuf *key, uint32_t group, enum keyspace_room what,
                        struct span room, struct span text)
{
    keyspace_room(key, group, what, room);
    keyspace_add_text(key, text);
}

void keyspace_room_occupant(struct strbuf *key, uint32_t group, struct span room,
                            struct span session_id)
{
    assert(session_id.size == KEYSPACE_SESSION_SIZE);
    keyspace_room(key, group, KEYSPACE_ROOM_OCCUPANT, room);
    strbuf_add(key, session_id);
}

void keyspace_room_session(struct strbuf *key, uint32_t group, struct span session_id)
{
    assert(session_id.size == KEYSPACE_SESSION_SIZE);
    keyspace_tagged(key, group, KEYSPACE_ROOM_SESSION);
    strbuf_add(key, session_id);
}

void keyspace_probe(struct strbuf *key, uint32_t group, enum keyspace_probe what,
                    struct span name)
{
    keyspace_tagged(key, group, (char)what);
    keyspace_add_text(key, name);
}

void keyspace_probe_value(struct strbuf *key, uint32_t group, struct span name, uint64_t number)
{
    keyspace_probe(key, group, KEYSPACE_PROBE_VALUE, name);
    strbuf_add_u64be(key, number);
}

void keyspace_number(struct strbuf *key, uint32_t group, uint64_t number)
{
    keyspace_begin(key, group);
    strbuf_add_u64be(key, number);
}

void keyspace_user_number(struct strbuf *key, uint32_t group, struct span user, uint64_t index)
{
    keyspace_text(key, group, user);
    strbuf_add_u64be(key, index);
}

void keyspace_archive_both(struct strbuf *key, uint32_t group, struct span one,
                           struct span other, uint64_t index)
{
    keyspace_both(key, group, one, other);
    strbuf_add_u64be(key, index);
}

void keyspace_archive_with(struct strbuf *key, uint32_t group, struct span user,
                           struct span contact, uint64_t index)
{
    keyspace_pair(key, group, user, contact);
    strbuf_add_u64be(key, index);
}

void keyspace_origin_ids_of(struct strbuf *key, uint32_t group, uint64_t bucket,
                            struct span sender)
{
    keyspace_number(key, group, bucket);
    keyspace_add_text(key, sender);
}

typedef unsigned _BitInt(128) keyspace_hash128;

/* FNV-1a. A forced collision gains nothing, because the key only distinguishes the messages of
 * one sender. */
static keyspace_hash128 keyspace_hash(keyspace_hash128 hash, struct span bytes)
{
    const keyspace_hash128 prime = ((keyspace_hash128)1 << 88) + 0x13b;

    for (size_t i = 0; i < bytes.size; i++)
        hash = (hash ^ (unsigned char)bytes.ptr[i]) * prime;
    return hash;
}

void keyspace_origin_id(struct strbuf *key, uint32_t group, uint64_t bucket, struct span sender,
                        struct span recipient, struct span origin_id)
{
    /* The hash keeps the key short, and leaves no trace of a recipient who is removed later. */
    keyspace_hash128 hash =
        (keyspace_hash128)0x6c62272e07bb0142 << 64 | 0x62b821756295c58d; /* FNV offset basis */
    hash = keyspace_hash(hash, recipient);
    hash = keyspace_hash(hash, span_of("", 1));
    hash = keyspace_hash(hash, origin_id);
    keyspace_origin_ids_of(key, group, bucket, sender);
    strbuf_add_u64be(key, (uint64_t)(hash >> 64));
    strbuf_add_u64be(key, (uint64_t)hash);
}

void keyspace_set_bucket(struct strbuf *key, uint64_t bucket)
{
    assert(key->size >= KEYSPACE_GROUP_SIZE + KEYSPACE_NUMBER_SIZE);
    for (size_t i = KEYSPACE_GROUP_SIZE + KEYSPACE_NUMBER_SIZE; i > KEYSPACE_GROUP_SIZE; i--) {
        key->data[i - 1] = (char)(bucket & 0xff);
        bucket >>= 8;
    }
}

void keyspace_feed(struct strbuf *key, uint32_t group, uint64_t index, uint32_t part)
{
    keyspace_number(key, group, index);
    strbuf_add_u32be(key, part);
}

void keyspace_proposal(struct strbuf *key, uint32_t group, uint64_t node_id, uint64_t epoch,
                       uint64_t sequence)
{
    keyspace_number(key, group, node_id);
    strbuf_add_u64be(key, epoch);
    strbuf_add_u64be(key, sequence);
}

void keyspace_after_prefix(struct strbuf *prefix)
{
    while (prefix->size > 0 && (unsigned char)prefix->data[prefix->size - 1] == 0xff)
        prefix->data[--prefix->size] = '\0';
    if (prefix->size > 0)
        prefix->data[prefix->size - 1] =
            (char)((unsigned char)prefix->data[prefix->size - 1] + 1);
}

uint64_t keyspace_head_u64(struct span key)
{
    return keyspace_tail_u64(span_first(key, KEYSPACE_GROUP_SIZE + KEYSPACE_NUMBER_SIZE),
                             KEYSPACE_NUMBER_SIZE);
}

uint64_t keyspace_tail_u64(struct span key, size_t from)
{
    uint64_t number = 0;

    assert(from >= KEYSPACE_NUMBER_SIZE);
    if (key.size < from)
        return 0;
    const struct span bytes = span_first(span_from(key, key.size - from), KEYSPACE_NUMBER_SIZE);
    for (size_t i = 0; i < bytes.size; i++)
        number = number << 8 | (unsigned char)bytes.ptr[i];
    return number;
}

struct span keyspace_text_at(struct span key, unsigned nth)
{
    struct span rest = span_from(key, KEYSPACE_GROUP_SIZE);

    for (;;) {
        const size_t size = span_index(rest, '\0');
        if (size == rest.size)
            return SPAN_NONE;
        if (nth == 0)
            return span_first(rest, size);
        rest = span_from(rest, size + 1);
        nth--;
    }
}

struct span keyspace_tail(struct span key, size_t size)
{
    return key.size < size ? SPAN_NONE : span_from(key, key.size - size);
}
