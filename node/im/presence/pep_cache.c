/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/pep_cache.h"

#include <string.h>

#include "base/event/rwlock.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "node/im/core/packet.h"
#include "node/im/presence/item_event.h"
#include "replication/read/read.h"
#include "replication/read/read_item.h"
#include "replication/state/statedb_memo.h"

enum { PEP_CACHE_SLOT_SIZE = 96 }; /* an entry's share of the hash map and the allocator */

struct pep_cache_entry {
    TAILQ_ENTRY(pep_cache_entry) entry;
    uint64_t version;
    size_t key_size, size;
    char bytes[]; /* the key, then the value */
};

struct pep_cache {
    struct rwlock lock;
    struct hashmap entries;            /* by owner, or by owner, node and reader's domain */
    TAILQ_HEAD(, pep_cache_entry) all; /* the oldest first */
    size_t size, size_max;
};

/* The value of an item: this, the event's subject, and its body. */
struct pep_cache_item {
    uint64_t number, stamp_us;
    size_t subject_size;
    uint32_t to_at, unrendered_size;
};

/* ---- Entries ---------------------------------------------------------------------------- */

static size_t pep_cache_weight(const struct pep_cache_entry *e)
{
    return sizeof(*e) + 2 * e->key_size + e->size + PEP_CACHE_SLOT_SIZE;
}

static void pep_cache_drop(struct pep_cache *c, struct pep_cache_entry *e)
{
    (void)hashmap_remove(&c->entries, span_of(e->bytes, e->key_size));
    TAILQ_REMOVE(&c->all, e, entry);
    c->size -= pep_cache_weight(e);
    free(e);
}

static bool pep_cache_get(struct pep_cache *c, struct span key, uint64_t version,
                          struct strbuf *ret_value)
{
    rwlock_read(&c->lock);
    const struct pep_cache_entry *e = hashmap_find(&c->entries, key);
    const bool is_current = e && e->version == version;
    if (is_current)
        strbuf_add(ret_value, span_of(e->bytes + e->key_size, e->size));
    rwlock_leave(&c->lock);
    return is_current;
}

/* version: from before the value was read. */
static void pep_cache_put(struct pep_cache *c, struct span key, uint64_t version,
                          struct span value)
{
    if (value.size > PEP_CACHE_ENTRY_MAX)
        return;
    struct pep_cache_entry *e = mem_zeroed(1, sizeof(*e) + key.size + value.size);
    *e = (struct pep_cache_entry){.version = version, .key_size = key.size, .size = value.size};
    memcpy(e->bytes, key.ptr, key.size);
    memcpy(e->bytes + key.size, value.ptr, value.size);
    rwlock_write(&c->lock);
    struct pep_cache_entry *former = hashmap_find(&c->entries, key);
    if (former)
        pep_cache_drop(c, former);
    (void)hashmap_set(&c->entries, key, e);
    TAILQ_APPEND(&c->all, e, entry);
    c->size += pep_cache_weight(e);
    while (c->size > c->size_max)
        pep_cache_drop(c, TAILQ_FIRST(&c->all));
    rwlock_leave(&c->lock);
}

struct pep_cache *pep_cache_new(size_t size_max)
{
    struct pep_cache *c = mem_zeroed(1, sizeof(*c));
    rwlock_init(&c->lock);
    c->size_max = size_max;
    return c;
}

void pep_cache_free(struct pep_cache *c)
{
    TAILQ_EACH_SAFE (e, &c->all, entry)
        free(e);
    hashmap_done(&c->entries);
    rwlock_done(&c->lock);
    free(c);
}

size_t pep_cache_size(struct pep_cache *c)
{
    rwlock_read(&c->lock);
    const size_t size = c->size;
    rwlock_leave(&c->lock);
    return size;
}

/* ---- A user's nodes --------------------------------------------------------------------- */

/* The value is the owner, has_blocks, and for each node its access, last and name. */
static int pep_cache_read_nodes(const struct statedb_view *view, struct span owner,
                                struct strbuf *ret_value)
{
    int rc = read_has_blocks(view, owner);

    strbuf_add(ret_value, owner);
    strbuf_add_byte(ret_value, '\0');
    strbuf_add_byte(ret_value, (char)(rc == 1));
    if (rc < 0)
        return rc;
    READ_EACH (read_item_nodes, it, view, owner, &rc) {
        if (it.row->count > 0) {
            strbuf_add_byte(ret_value, (char)it.row->options->access);
            strbuf_add_byte(ret_value, (char)it.row->options->last);
            strbuf_add(ret_value, it.node);
            strbuf_add_byte(ret_value, '\0');
        }
    }
    return rc;
}

int pep_cache_each_node(struct pep_cache *c, const struct statedb_view *view, struct span owner,
                        pep_cache_node_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf value = {0};
    const uint64_t version = statedb_memo_user_version(view, owner);

    if (!pep_cache_get(c, owner, version, &value)) {
        const int rc = pep_cache_read_nodes(view, owner, &value);
        if (rc < 0)
            return rc;
        pep_cache_put(c, owner, version, strbuf_span(&value));
    }
    struct pep_cache_node node = {.owner = span_of(value.data, owner.size),
                                  .has_blocks = value.data[owner.size + 1] != 0};
    for (size_t at = owner.size + 2; at < value.size; at += node.name.size + 3) {
        node.access = (Store__ItemAccess)value.data[at];
        node.last = (Store__ItemLast)value.data[at + 1];
        node.name = span_text(value.data + at + 2);
        each(&node, arg);
    }
    return 0;
}

/* ---- Last items ------------------------------------------------------------------------- */

static struct packet *pep_cache_get_item(struct pep_cache *c, struct span key, uint64_t version,
                                         struct span owner)
{
    struct packet *p = NULL;
    struct pep_cache_item item;

    rwlock_read(&c->lock);
    const struct pep_cache_entry *e = hashmap_find(&c->entries, key);
    if (e && e->version == version) {
        const char *value = e->bytes + e->key_size;
        const struct span rest = span_from(span_of(value, e->size), sizeof(item));
        memcpy(&item, value, sizeof(item));
        p = packet_new(&(struct packet){.kind = PACKET_EVENT,
                                        .from = owner,
                                        .origin_id = span_first(rest, item.subject_size),
                                        .body = span_from(rest, item.subject_size),
                                        .to_at = item.to_at,
                                        .unrendered_size = item.unrendered_size,
                                        .event_number = item.number,
                                        .stamp_us = item.stamp_us});
    }
    rwlock_leave(&c->lock);
    return p;
}

static void pep_cache_put_item(struct pep_cache *c, struct span key, uint64_t version,
                               const struct packet *p)
{
    CLEANUP(strbuf_done) struct strbuf value = {0};
    const struct pep_cache_item item = {p->event_number, p->stamp_us, p->origin_id.size,
                                        p->to_at, p->unrendered_size};

    strbuf_add(&value, span_of(&item, sizeof(item)));
    strbuf_add(&value, p->origin_id);
    strbuf_add(&value, p->body);
    pep_cache_put(c, key, version, strbuf_span(&value));
}

int pep_cache_last_item(struct pep_cache *c, const struct statedb_view *view,
                        const struct pep_cache_node *node, struct pep_cache_reader *reader,
                        struct packet **ret_event)
{
    const uint64_t version = statedb_memo_user_version(view, node->owner);
    struct strbuf *key = &reader->key;

    strbuf_clear(key);
    strbuf_add(key, span_of(node->owner.ptr, node->owner.size + 1));
    strbuf_add(key, span_of(node->name.ptr, node->name.size + 1));
    strbuf_add(key, reader->domain);
    *ret_event = pep_cache_get_item(c, strbuf_span(key), version, node->owner);
    if (*ret_event)
        return 0;
    const int rc = item_event_read_last(view, node->owner.ptr, node->name.ptr, ret_event);
    struct packet *read = *ret_event;
    if (!read)
        return rc;
    struct packet *rendered =
        reader->render(reader->session, read, read->body.size, read->stamp_us != 0);
    if (rendered) {
        pep_cache_put_item(c, strbuf_span(key), version, rendered);
        packet_unref(read);
        *ret_event = rendered;
    }
    return 0;
}
