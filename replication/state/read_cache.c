/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/read_cache.h"

#include <string.h>

#include "base/event/rwlock.h"
#include "base/util/err.h"
#include "base/util/mem.h"

struct read_cache_slot {
    uint16_t key_size, value_size;
    uint8_t family;
    bool is_absent;
    char bytes[READ_CACHE_ROW_MAX]; /* key, then value */
};

struct read_cache {
    struct rwlock lock;
    uint64_t version;
    /* 0: empty slot. Stored apart from the slots, so that a commit reads little memory. */
    uint64_t tags[READ_CACHE_SLOTS];
    struct read_cache_slot slots[READ_CACHE_SLOTS];
};

static uint64_t read_cache_tag(uint64_t hash)
{
    return hash | 1;
}

struct read_cache *read_cache_new(void)
{
    struct read_cache *c = mem_zeroed(1, sizeof(*c));
    rwlock_init(&c->lock);
    return c;
}

void read_cache_free(struct read_cache *c)
{
    if (c)
        rwlock_done(&c->lock);
    free(c);
}

int read_cache_get(struct read_cache *c, struct read_cache_lookup *lookup,
                   struct strbuf *ret_value)
{
    const size_t at = lookup->hash % READ_CACHE_SLOTS;
    const struct read_cache_slot *slot = &c->slots[at];
    int rc = ERR_NOT_FOUND;
    rwlock_read(&c->lock);
    lookup->version = c->version;
    if (c->tags[at] == read_cache_tag(lookup->hash) && slot->family == lookup->family &&
        span_equal(span_of(slot->bytes, slot->key_size), lookup->key))
        rc = !slot->is_absent;
    if (rc == 1)
        strbuf_add(ret_value, span_of(slot->bytes + slot->key_size, slot->value_size));
    rwlock_leave(&c->lock);
    return rc;
}

void read_cache_put(struct read_cache *c, const struct read_cache_lookup *lookup,
                    struct span value)
{
    const size_t at = lookup->hash % READ_CACHE_SLOTS;
    const struct span key = lookup->key;
    struct read_cache_slot *slot = &c->slots[at];
    if (key.size == 0 || key.size + value.size > READ_CACHE_ROW_MAX)
        return;
    rwlock_write(&c->lock);
    if (c->version == lookup->version) {
        c->tags[at] = read_cache_tag(lookup->hash);
        slot->key_size = (uint16_t)key.size;
        slot->value_size = (uint16_t)value.size;
        slot->family = (uint8_t)lookup->family;
        slot->is_absent = span_is_none(value);
        memcpy(slot->bytes, key.ptr, key.size);
        if (value.size)
            memcpy(slot->bytes + key.size, value.ptr, value.size);
    }
    rwlock_leave(&c->lock);
}

void read_cache_forget_rows(struct read_cache *c, const struct row_table *t)
{
    rwlock_write(&c->lock);
    c->version++;
    for (size_t family = 0; family < KEYSPACE_CF_COUNT; family++) {
        const struct row_table_order *o = &t->order[family];
        for (size_t i = 0; i < o->count; i++) {
            uint64_t *tag = &c->tags[o->rows[i]->hash % READ_CACHE_SLOTS];
            if (*tag == read_cache_tag(o->rows[i]->hash))
                *tag = 0;
        }
    }
    rwlock_leave(&c->lock);
}
