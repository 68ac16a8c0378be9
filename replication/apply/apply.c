/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "proto/rpc/rpc_message.h"
#include "replication/log/store_metrics.h"
#include "replication/read/read_node.h"
#include "replication/read/read_peer.h"
#include "replication/state/deleted_range.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_scan.h"

static void *apply_allocate(void *arena, size_t size)
{
    return arena_zeroed(arena, size);
}

static void apply_deallocate(void *arena, void *pointer)
{
    (void)arena; /* freed with the arena */
    (void)pointer;
}

static void apply_fail(struct apply *a, int rc)
{
    if (a->rc == 0)
        a->rc = rc;
}

int apply_checked(struct apply *a, int rc)
{
    if (rc < 0)
        apply_fail(a, rc);
    return rc;
}

void *apply_unpack(struct apply *a, struct span bytes, const ProtobufCMessageDescriptor *type)
{
    ProtobufCAllocator allocator = {apply_allocate, apply_deallocate, a->arena};
    void *row =
        protobuf_c_message_unpack(type, &allocator, bytes.size, (const uint8_t *)bytes.ptr);
    store_metrics_count(STORE_METRICS_DECODE);
    if (!row)
        apply_fail(a, ERR_CORRUPT);
    return row;
}

void *apply_get(struct apply *a, enum keyspace_cf cf, const ProtobufCMessageDescriptor *type)
{
    const int rc = statedb_get(a->view, cf, strbuf_span(&a->key), &a->value);
    if (rc < 0)
        apply_fail(a, rc);
    return rc == 1 ? apply_unpack(a, strbuf_span(&a->value), type) : NULL;
}

bool apply_has(struct apply *a, enum keyspace_cf cf)
{
    const int rc = statedb_get(a->view, cf, strbuf_span(&a->key), &a->value);
    if (rc < 0)
        apply_fail(a, rc);
    return rc == 1;
}

void apply_put_bytes(struct apply *a, enum keyspace_cf cf, struct span bytes)
{
    statedb_put(a->batch, cf, strbuf_span(&a->key), bytes);
}

/* Packs the row into a->value. */
static struct span apply_packed(struct apply *a, const ProtobufCMessage *row)
{
    const size_t size = protobuf_c_message_get_packed_size(row);

    strbuf_clear(&a->value);
    protobuf_c_message_pack(row, (uint8_t *)strbuf_reserve(&a->value, size));
    return span_of(a->value.data, size);
}

void apply_put(struct apply *a, enum keyspace_cf cf, const ProtobufCMessage *row)
{
    apply_put_bytes(a, cf, apply_packed(a, row));
}

void apply_put_new(struct apply *a, enum keyspace_cf cf, const ProtobufCMessage *row)
{
    statedb_put_new(a->batch, cf, strbuf_span(&a->key), apply_packed(a, row));
}

void apply_put_number(struct apply *a, enum keyspace_cf cf, uint64_t number)
{
    strbuf_clear(&a->value);
    strbuf_add_u64be(&a->value, number);
    apply_put_bytes(a, cf, strbuf_span(&a->value));
}

void apply_put_new_number(struct apply *a, enum keyspace_cf cf, uint64_t number)
{
    strbuf_clear(&a->value);
    strbuf_add_u64be(&a->value, number);
    statedb_put_new(a->batch, cf, strbuf_span(&a->key), strbuf_span(&a->value));
}

uint64_t apply_get_number(struct apply *a, enum keyspace_cf cf)
{
    return apply_has(a, cf) ? keyspace_tail_u64(strbuf_span(&a->value), sizeof(uint64_t)) : 0;
}

void apply_delete(struct apply *a, enum keyspace_cf cf)
{
    statedb_delete(a->batch, cf, strbuf_span(&a->key));
}

void apply_delete_key(struct apply *a, enum keyspace_cf cf, struct span key)
{
    statedb_delete(a->batch, cf, key);
}

static struct apply_list apply_list(struct apply *a, enum keyspace_cf cf, struct span upper,
                                    bool is_reverse, size_t max)
{
    struct apply_list list = {0};
    size_t capacity = 0;
    struct statedb_scan *scan = NULL;
    struct span key, value;

    if (max == 0)
        return list;
    int rc = statedb_scan_open(a->view, cf, strbuf_span(&a->key), upper, is_reverse, &scan);
    if (rc < 0) {
        apply_fail(a, rc);
        return list;
    }
    while (list.count < max && statedb_scan_next(scan, &key, &value)) {
        if (list.count == capacity) {
            capacity = capacity ? capacity * 2 : 16;
            struct apply_found *rows = arena_zeroed(a->arena, capacity * sizeof(*rows));
            if (list.count)
                memcpy(rows, list.rows, list.count * sizeof(*rows));
            list.rows = rows;
        }
        list.rows[list.count++] =
            (struct apply_found){arena_copy(a->arena, key), arena_copy(a->arena, value)};
    }
    rc = statedb_scan_close(scan);
    if (rc < 0)
        apply_fail(a, rc);
    return list;
}

struct apply_list apply_list_range(struct apply *a, enum keyspace_cf cf, struct span upper,
                                   size_t max)
{
    return apply_list(a, cf, upper, false, max);
}

struct apply_list apply_list_to_delete(struct apply *a, enum keyspace_cf cf, struct span upper,
                                       size_t max)
{
    struct deleted_range_set *deleted = statedb_batch_deleted(a->batch);
    CLEANUP(strbuf_done) struct strbuf lower = {0};

    strbuf_add(&lower, strbuf_span(&a->key));
    deleted_range_skip(deleted, cf, &a->key);
    if (span_compare(strbuf_span(&a->key), upper) >= 0)
        return (struct apply_list){0};
    const struct apply_list rows = apply_list(a, cf, upper, false, max);
    if (a->rc == 0 && max > 0)
        deleted_range_add(deleted, cf, strbuf_span(&lower),
                          rows.count ? rows.rows[0].key : upper);
    return rows;
}

struct apply_list apply_list_last(struct apply *a, enum keyspace_cf cf, struct span upper,
                                  size_t max)
{
    return apply_list(a, cf, upper, true, max);
}

struct apply_list apply_list_prefix(struct apply *a, enum keyspace_cf cf, size_t max)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    strbuf_add(&upper, strbuf_span(&a->key));
    keyspace_after_prefix(&upper);
    return apply_list_range(a, cf, upper.size ? strbuf_span(&upper) : SPAN_NONE, max);
}

bool apply_has_prefix(struct apply *a, enum keyspace_cf cf)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    struct statedb_scan *scan = NULL;
    struct span key, value;

    strbuf_add(&upper, strbuf_span(&a->key));
    keyspace_after_prefix(&upper);
    int rc =
        statedb_scan_open(a->view, cf, strbuf_span(&a->key), strbuf_span(&upper), true, &scan);
    if (rc < 0) {
        apply_fail(a, rc);
        return false;
    }
    const bool exists = statedb_scan_next(scan, &key, &value);
    rc = statedb_scan_close(scan);
    if (rc < 0)
        apply_fail(a, rc);
    return exists;
}

void apply_delete_prefix(struct apply *a, enum keyspace_cf cf)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    strbuf_add(&upper, strbuf_span(&a->key));
    keyspace_after_prefix(&upper);
    statedb_delete_range(a->batch, cf, strbuf_span(&a->key),
                         upper.size ? strbuf_span(&upper) : SPAN_NONE);
}

void apply_feed(struct apply *a, const Store__FeedRow *row)
{
    const uint32_t part = a->feed_count++;

    keyspace_feed(&a->key, a->group, a->index, part);
    apply_put_new(a, KEYSPACE_FEED, &row->base);
}

/* Sets a->key to the key of the feed row that accompanies a feed_of row. */
static void apply_feed_anchor(struct apply *a, uint64_t index, bool is_sent)
{
    keyspace_feed(&a->key, a->group, index, APPLY_PARTS_MAX + is_sent);
}

void apply_feed_of(struct apply *a, struct span user, uint64_t index, bool is_sent)
{
    const bool is_new = index == a->index;
    Store__FeedRow row = STORE__FEED_ROW__INIT;

    row.kind = is_sent ? STORE__FEED_ROW__KIND__SENT : STORE__FEED_ROW__KIND__MESSAGE;
    row.user = apply_text(a, user);
    apply_feed_anchor(a, index, is_sent);
    (is_new ? apply_put_new : apply_put)(a, KEYSPACE_FEED, &row.base);
    keyspace_user_number(&a->key, a->group, user, index);
    (is_new ? statedb_put_new : statedb_put)(a->batch, KEYSPACE_FEED_OF, strbuf_span(&a->key),
                                             SPAN(""));
}

void apply_feed_of_remove(struct apply *a, struct span user, uint64_t index, bool is_sent)
{
    keyspace_user_number(&a->key, a->group, user, index);
    if (!apply_has(a, KEYSPACE_FEED_OF))
        return;
    apply_delete(a, KEYSPACE_FEED_OF);
    apply_feed_anchor(a, index, is_sent);
    apply_delete(a, KEYSPACE_FEED);
}

void apply_outcome(struct apply *a, Store__Result__Outcome outcome)
{
    a->result->outcome = outcome;
}

void apply_refuse(struct apply *a, enum refusal refusal)
{
    a->result->outcome = STORE__RESULT__OUTCOME__REFUSED;
    a->result->reason = apply_text(a, span_text(refusal_text(refusal)));
}

bool apply_has_level(struct apply *a, uint32_t level)
{
    uint32_t *lowest = statedb_batch_level(a->batch);
    const int rc = *lowest ? 0 : read_node_level(a->view, lowest);

    if (rc < 0)
        apply_fail(a, rc);
    return *lowest >= level;
}

char *apply_text(struct apply *a, struct span text)
{
    char *copy = arena_zeroed(a->arena, text.size + 1);

    if (text.size)
        memcpy(copy, text.ptr, text.size);
    return copy;
}

/* ---- Users ------------------------------------------------------------------------------ */

Store__UserRow *apply_user(struct apply *a, struct span user)
{
    keyspace_text(&a->key, a->group, user);
    return APPLY_GET(a, KEYSPACE_USERS, store__user_row);
}

void apply_user_put(struct apply *a, struct span user, const Store__UserRow *row)
{
    keyspace_text(&a->key, a->group, user);
    apply_put(a, KEYSPACE_USERS, &row->base);
    if (row->is_disabled || row->is_im_disabled)
        apply_doubt(a, user);
}

void apply_doubt(struct apply *a, struct span user)
{
    if (a->doubted && span_is(user, a->doubted->user))
        return;
    struct apply_doubted *note = arena_zeroed(a->arena, sizeof(*note));
    *note = (struct apply_doubted){a->doubted, apply_text(a, user)};
    a->doubted = note;
}

bool apply_has_user(struct apply *a, struct span user)
{
    keyspace_text(&a->key, a->group, user);
    return apply_has(a, KEYSPACE_USERS);
}

static void apply_counted_write(struct apply *a, struct apply_counted *c)
{
    if (!c->is_changed)
        return;
    keyspace_text(&a->key, a->group, c->user);
    apply_put(a, KEYSPACE_COUNTERS, &c->row->base);
    c->is_changed = false;
}

static struct apply_counted *apply_counted_find(struct apply *a, struct span user)
{
    for (size_t i = 0; i < APPLY_COUNTED_MAX; i++)
        if (a->counted[i].row && span_equal(a->counted[i].user, user))
            return &a->counted[i];
    return NULL;
}

/* Returns the user's slot in the counters cache, evicting another user if necessary. */
static struct apply_counted *apply_counted_take(struct apply *a, struct span user)
{
    struct apply_counted *c = apply_counted_find(a, user);

    if (c)
        return c;
    c = &a->counted[a->counted_next++ % APPLY_COUNTED_MAX];
    apply_counted_write(a, c);
    *c = (struct apply_counted){.user = arena_copy(a->arena, user)};
    return c;
}

Store__CountersRow *apply_counters(struct apply *a, struct span user)
{
    struct apply_counted *c = apply_counted_take(a, user);

    if (c->row)
        return c->row;
    keyspace_text(&a->key, a->group, user);
    c->row = APPLY_GET(a, KEYSPACE_COUNTERS, store__counters_row);
    if (!c->row) {
        c->row = RPC_MESSAGE_NEW(a->arena, store__counters_row);
    }
    return c->row;
}

void apply_counters_put(struct apply *a, struct span user, Store__CountersRow *row)
{
    struct apply_counted *c = apply_counted_take(a, user);

    c->row = row;
    c->is_changed = true;
}

void apply_counters_write(struct apply *a)
{
    for (size_t i = 0; i < APPLY_COUNTED_MAX; i++)
        apply_counted_write(a, &a->counted[i]);
}

void apply_counters_delete(struct apply *a, struct span user)
{
    struct apply_counted *c = apply_counted_find(a, user);

    if (c)
        *c = (struct apply_counted){0};
    keyspace_text(&a->key, a->group, user);
    apply_delete(a, KEYSPACE_COUNTERS);
}

static bool apply_has_block(struct apply *a, struct span user, struct span address)
{
    keyspace_pair(&a->key, a->group, user, address);
    return apply_has(a, KEYSPACE_BLOCKS);
}

static bool apply_lists_deny(struct apply *a, struct span user, enum read_privacy_kind kind,
                             struct span address)
{
    CLEANUP(strbuf_done) struct strbuf full = {0};

    strbuf_add(&full, user);
    if (a->session && span_is(user, a->session->user))
        strbuf_printf(&full, "/%s", a->session->resource);
    return apply_checked(
               a, read_privacy_stored_blocks(a->view, strbuf_span(&full), kind, address)) == 1;
}

bool apply_is_blocked(struct apply *a, struct span user, enum read_privacy_kind kind,
                      struct span address)
{
    const Store__CountersRow *counters = apply_counters(a, address_bare_of(user));

    if (counters->has_privacy)
        return apply_lists_deny(a, user, kind, address);
    if (counters->block_count == 0)
        return false;
    user = address_bare_of(user);

    /* XEP-0191, 2: match as privacy lists do: user@domain/resource, user@domain,
     * domain/resource, domain. */
    const struct span bare = address_bare_of(address), domain = routing_domain(address);
    if (apply_has_block(a, user, address) || apply_has_block(a, user, bare) ||
        apply_has_block(a, user, domain))
        return true;
    if (bare.size == address.size || domain.size == bare.size)
        return false;
    /* domain/resource: the part after the '@' */
    return apply_has_block(a, user, span_from(address, bare.size - domain.size));
}

bool apply_is_requester(struct apply *a, struct span user)
{
    if (apply_is_bare(user) && (!a->session || span_is(user, a->session->user)))
        return true;
    apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
    return false;
}

/* ---- Addresses -------------------------------------------------------------------------- */

bool apply_is_bare(struct span address)
{
    return address.size > 0 && address.size <= APPLY_BARE_MAX &&
           span_index(address, '/') == address.size;
}

bool apply_is_address(struct span address)
{
    return address.size <= APPLY_FULL_MAX && apply_is_bare(address_bare_of(address));
}

struct span apply_default_domain(struct apply *a)
{
    if (!span_is_none(a->domain))
        return a->domain;
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_ROW);
    const Store__ClusterRow *row = APPLY_GET(a, KEYSPACE_CLUSTER, store__cluster_row);
    a->domain = row ? span_text(row->domain) : SPAN("");
    return a->domain;
}

Store__PeerListRow *apply_peers(struct apply *a)
{
    if (a->peers)
        return a->peers;
    read_peer_key(&a->key, KEYSPACE_PEER_LIST, 0, SPAN_NONE);
    a->peers = APPLY_GET(a, KEYSPACE_MENTIONS, store__peer_list_row);
    if (!a->peers) {
        a->peers = RPC_MESSAGE_NEW(a->arena, store__peer_list_row);
    }
    return a->peers;
}

uint64_t apply_peer_of(struct apply *a, struct span address)
{
    const Store__PeerListRow *peers = apply_peers(a);

    return peers->n_ids > 0 || peers->has_federation
               ? routing_peer(a->view, apply_default_domain(a), address)
               : 0;
}

bool apply_serves(struct apply *a, struct span address)
{
    const struct span domain = routing_domain(address);

    /* A session's own domain is always served, so most commands need no read. */
    if (a->session && !a->peer &&
        span_equal(domain, routing_domain(span_text(a->session->user))))
        return true;
    const int rc = routing_serves(a->view, apply_default_domain(a), domain);
    if (rc < 0)
        apply_fail(a, rc);
    return rc == 1;
}

bool apply_is_local(struct apply *a, struct span address)
{
    return apply_serves(a, address) && !apply_peer_of(a, address);
}

enum routing apply_realm(struct apply *a, struct span address)
{
    if (apply_peer_of(a, address))
        return ROUTING_PEER;
    if (apply_serves(a, address))
        return ROUTING_OURS;
    const int rc = routing_of(a->view, apply_default_domain(a), address);
    if (rc < 0)
        apply_fail(a, rc);
    return rc < 0 ? ROUTING_ELSEWHERE : (enum routing)rc;
}
