/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/record/record_table.h"

#include <assert.h>
#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/container_of.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/record/record_channel.h"
#include "node/im/record/record_table_core.h"

enum {
    RECORD_TOMBSTONE_MS = 32000,
    /* When a node fails, the others first exchange the records that it changed within this
     * time. */
    RECORD_RECENT_MS = 10000,
    RECORD_ADOPT_MS = 200,
    /* After this time any node adopts an orphaned record, because the node that ranks first may
     * not have it. */
    RECORD_ADOPT_ANY_MS = 3000,
    RECORD_FLIGHT_MAX = 16 << 20,
};

struct record_table {
    struct record_table_config config;
    struct record_channel channel;
    struct hashmap records; /* key to struct record, tombstones included */
    size_t count;           /* without tombstones */
    struct wheel_timer adopt, adopt_any;
};

static uint64_t record_table_now(const struct record_table *t)
{
    return loop_now_ms(t->channel.loop);
}

static void record_table_free_record(struct record_table *t, struct record *r)
{
    wheel_cancel(loop_wheel(t->channel.loop), &r->timer);
    free(UNCONST(r->key.ptr));
    free(r);
}

static void record_table_expired(struct wheel_timer *timer, void *arg)
{
    struct record_table *t = arg;
    struct record *r = CONTAINER_OF(timer, struct record, timer);
    /* Keep the tombstone while an unreachable node may still have the removed record. */
    if (r->is_removed && r->expires_ms > record_table_now(t) &&
        record_peers_has_unreachable(&t->channel.peers)) {
        wheel_set(loop_wheel(t->channel.loop), timer,
                  record_table_now(t) + RECORD_TOMBSTONE_MS);
        return;
    }
    hashmap_remove(&t->records, r->key);
    t->count -= !r->is_removed;
    if (!r->is_removed && t->config.removed)
        t->config.removed(t->config.arg, r, true);
    record_table_free_record(t, r);
}

/* ---- Local changes ---------------------------------------------------------------------- */

/* Key and value share one allocation. */
static void record_table_set_value(struct record *r, struct span key, struct span value)
{
    char *bytes = mem_zeroed(key.size + value.size + 2, 1);
    memcpy(bytes, key.ptr, key.size);
    if (value.size)
        memcpy(bytes + key.size + 1, value.ptr, value.size);
    free(UNCONST(r->key.ptr));
    r->key = span_of(bytes, key.size);
    r->value = span_of(bytes + key.size + 1, value.size);
}

/* The record or tombstone of a key. A new one is a tombstone of version 0. */
static struct record *record_table_slot(struct record_table *t, struct span key)
{
    struct record *r = hashmap_find(&t->records, key);
    if (r)
        return r;
    r = mem_zeroed(1, sizeof(*r));
    r->timer = (struct wheel_timer){.expired = record_table_expired, .arg = t};
    r->is_removed = true;
    hashmap_set(&t->records, key, r);
    return r;
}

static void record_table_store(struct record_table *t, struct record *r, struct span key,
                               struct span value, uint64_t lifetime_ms)
{
    if (r->is_removed) {
        r->data = NULL;
        r->is_removed = false;
        t->count++;
    }
    record_table_set_value(r, key, value);
    r->changed_ms = record_table_now(t);
    r->expires_ms = r->changed_ms + lifetime_ms;
    wheel_set(loop_wheel(t->channel.loop), &r->timer, r->expires_ms);
}

static void record_table_add_tombstone(struct record_table *t, struct record *r)
{
    t->count -= !r->is_removed;
    r->is_removed = true;
    r->changed_ms = record_table_now(t);
    wheel_set(loop_wheel(t->channel.loop), &r->timer,
              r->changed_ms + (t->channel.peers.count ? RECORD_TOMBSTONE_MS : 0));
}

static void record_table_send(struct record_table *t, uint64_t to, const struct record *r)
{
    const uint64_t now_ms = record_table_now(t);
    Live__Record m = LIVE__RECORD__INIT;
    m.action = r->is_removed ? LIVE__RECORD__ACTION__REMOVE : LIVE__RECORD__ACTION__PUT;
    m.key = (ProtobufCBinaryData){r->key.size, UNCONST(r->key.ptr)};
    m.value = (ProtobufCBinaryData){r->value.size, UNCONST(r->value.ptr)};
    m.version = r->version;
    m.owner_node = r->owner_node;
    m.owner_epoch = r->owner_epoch;
    m.lifetime_ms = r->expires_ms > now_ms ? r->expires_ms - now_ms : 0;
    record_channel_send(&t->channel, to, &m);
}

/* A version is a hybrid logical clock. Adoption passes 0 as the time, so that it loses against
 * any change that the former owner made meanwhile. */
static void record_table_own(struct record_table *t, struct record *r, uint64_t time_us)
{
    r->version = time_us > r->version ? time_us : r->version + 1;
    r->owner_node = t->channel.peers.self.id;
    r->owner_epoch = t->channel.peers.self.epoch;
    record_table_send(t, 0, r);
}

struct record *record_table_put(struct record_table *t, struct span key, struct span value,
                                uint64_t lifetime_ms)
{
    assert(key.size > 0 && key.size + value.size <= RECORD_TABLE_SIZE_MAX);
    struct record *r = record_table_slot(t, key);
    record_table_store(t, r, key, value, lifetime_ms);
    record_table_own(t, r, wallclock_us());
    return r;
}

void record_table_remove(struct record_table *t, struct record *r)
{
    record_table_add_tombstone(t, r);
    record_table_set_value(r, r->key, SPAN_NONE);
    record_table_own(t, r, wallclock_us());
}

/* ---- Queries ---------------------------------------------------------------------------- */

struct record *record_table_find(const struct record_table *t, struct span key)
{
    struct record *r = hashmap_find(&t->records, key);
    return r && !r->is_removed ? r : NULL;
}

bool record_table_is_owner(const struct record_table *t, const struct record *r)
{
    return r->owner_node == t->channel.peers.self.id &&
           r->owner_epoch == t->channel.peers.self.epoch;
}

size_t record_table_count(const struct record_table *t)
{
    return t->count;
}

struct record *record_table_next(const struct record_table *t, size_t *position)
{
    void *value = NULL;
    while (hashmap_next(&t->records, position, NULL, &value))
        if (!((struct record *)value)->is_removed)
            return value;
    return NULL;
}

bool record_table_is_congested(const struct record_table *t)
{
    return t->channel.flight_size > RECORD_FLIGHT_MAX;
}

const struct record_peers *record_table_peers(const struct record_table *t)
{
    return &t->channel.peers;
}

void record_table_sync(struct record_table *t, struct record_table_wait *wait)
{
    record_channel_sync(&t->channel, wait);
}

void record_table_catch_up(struct record_table *t, struct span key,
                           struct record_table_wait *wait)
{
    record_channel_ping(&t->channel, key, wait);
}

/* ---- Failover --------------------------------------------------------------------------- */

static bool record_table_is_orphan(const struct record_table *t, const struct record *r)
{
    return record_peers_has_failed(&t->channel.peers, r->owner_node, r->owner_epoch);
}

static void record_table_adopt(struct wheel_timer *timer, void *arg)
{
    struct record_table *t = arg;
    struct record **orphans = (struct record **)mem_zeroed(t->count + 1, sizeof(void *));
    struct record *r = NULL;
    size_t count = 0;
    for (size_t position = 0; (r = record_table_next(t, &position));)
        if (record_table_is_orphan(t, r) &&
            (timer == &t->adopt_any || record_peers_is_first(&t->channel.peers, r->key)))
            orphans[count++] = r;
    /* Only a record's timer frees it, so the pointers outlast the callbacks. */
    for (size_t i = 0; i < count; i++) {
        r = orphans[i];
        if (r->is_removed || !record_table_is_orphan(t, r))
            continue;
        record_table_own(t, r, 0);
        if (t->config.adopted)
            t->config.adopted(t->config.arg, r);
    }
    free((void *)orphans);
}

static void record_table_adopt_later(struct record_table *t)
{
    if (!wheel_is_set(&t->adopt))
        wheel_set(loop_wheel(t->channel.loop), &t->adopt,
                  record_table_now(t) + RECORD_ADOPT_MS);
    wheel_set(loop_wheel(t->channel.loop), &t->adopt_any,
              record_table_now(t) + RECORD_ADOPT_ANY_MS);
}

/* Sends one node this node's records and all tombstones. With to = 0, sends all nodes the
 * recently changed orphans. */
static void record_table_send_all(struct record_table *t, uint64_t to)
{
    const uint64_t now_ms = record_table_now(t);
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&t->records, &position, NULL, &value);) {
        const struct record *r = value;
        const bool is_orphan = record_table_is_orphan(t, r);
        if (to ? is_orphan || r->is_removed || record_table_is_owner(t, r)
               : is_orphan && now_ms - r->changed_ms < RECORD_RECENT_MS)
            record_table_send(t, to, r);
    }
}

void record_table_set_peer(struct record_table *t, struct record_peers_node node)
{
    if (t->channel.closed)
        return;
    record_peers_update(&t->channel.peers, node);
    if (!node.is_reachable)
        record_channel_pong(&t->channel, node.id, 0);
    record_table_send_all(t, node.is_reachable ? node.id : 0);
    if (node.is_reachable && !t->channel.is_sharded) {
        Live__Record fetch = LIVE__RECORD__INIT;
        fetch.action = LIVE__RECORD__ACTION__FETCH;
        record_channel_send(&t->channel, node.id, &fetch);
    }
    record_table_adopt_later(t);
}

/* ---- Changes by other nodes ------------------------------------------------------------- */

static void record_table_merge(struct record_table *t, uint64_t from, const Live__Record *m)
{
    const struct span key = span_of(m->key.data, m->key.len);
    struct record *r = record_table_slot(t, key);
    if (m->version == r->version ? m->owner_node <= r->owner_node : m->version < r->version) {
        if (m->version < r->version && from == m->owner_node &&
            (record_table_is_owner(t, r) || record_table_is_orphan(t, r)))
            record_table_send(t, from, r);
        return;
    }
    const bool was_present = !r->is_removed;
    r->version = m->version;
    r->owner_node = m->owner_node;
    r->owner_epoch = m->owner_epoch;
    if (m->action == LIVE__RECORD__ACTION__PUT) {
        record_table_store(t, r, key, span_of(m->value.data, m->value.len), m->lifetime_ms);
        if (from != m->owner_node && record_table_is_orphan(t, r))
            record_table_adopt_later(t);
        if (t->config.changed)
            t->config.changed(t->config.arg, r);
        return;
    }
    record_table_add_tombstone(t, r);
    r->expires_ms = r->changed_ms + m->lifetime_ms;
    if (was_present && t->config.removed)
        t->config.removed(t->config.arg, r, false);
    if (r->is_removed) /* unless the callback has put it again */
        record_table_set_value(r, key, SPAN_NONE);
}

void record_table_receive(struct record_table *t, uint64_t from, const Live__Record *m)
{
    if (t->channel.closed)
        return;
    if (m->action == LIVE__RECORD__ACTION__PUT || m->action == LIVE__RECORD__ACTION__REMOVE) {
        if (m->key.len && m->version && m->key.len + m->value.len <= RECORD_TABLE_SIZE_MAX)
            record_table_merge(t, from, m);
    } else if (m->action == LIVE__RECORD__ACTION__FETCH) {
        record_table_send_all(t, from);
    } else if (m->action == LIVE__RECORD__ACTION__PING) {
        Live__Record pong = *m;
        pong.action = LIVE__RECORD__ACTION__PONG;
        record_channel_send(&t->channel, from, &pong);
    } else if (m->action == LIVE__RECORD__ACTION__PONG && m->version) {
        record_channel_pong(&t->channel, from, m->version);
    }
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

struct record_table *record_table_new(struct im *im, struct loop *loop,
                                      const struct record_table_config *config, bool is_sharded)
{
    struct record_table *t = mem_zeroed(1, sizeof(*t));
    t->config = *config;
    t->channel.im = im;
    t->channel.loop = loop;
    t->channel.kind = config->kind;
    t->channel.is_sharded = is_sharded;
    t->channel.peers.self =
        (struct record_peers_node){im->config.node_id, im->config.node_epoch, true};
    t->adopt = t->adopt_any = (struct wheel_timer){.expired = record_table_adopt, .arg = t};
    return t;
}

void record_table_close(struct record_table *t, void (*closed)(void *arg), void *arg)
{
    t->config = (struct record_table_config){.kind = t->config.kind};
    wheel_cancel(loop_wheel(t->channel.loop), &t->adopt);
    wheel_cancel(loop_wheel(t->channel.loop), &t->adopt_any);
    record_channel_close(&t->channel, closed, arg);
}

void record_table_free(struct record_table *t)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&t->records, &position, NULL, &value);)
        record_table_free_record(t, value);
    hashmap_done(&t->records);
    free(t);
}
