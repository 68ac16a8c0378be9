/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/log_cache.h"

#include <assert.h>

#include "base/util/mem.h"

enum { FIRST_CAPACITY = 256 };

struct log_cache_block {
    void *memory;
    void (*release)(void *memory);
    size_t refs;
};

struct log_cache_block *log_cache_block_new(void *memory, void (*release)(void *memory))
{
    struct log_cache_block *block = mem_zeroed(1, sizeof(*block));
    block->memory = memory;
    block->release = release;
    block->refs = 1;
    return block;
}

void log_cache_block_unref(struct log_cache_block *block)
{
    if (!block || --block->refs > 0)
        return;
    block->release(block->memory);
    free(block);
}

static struct log_cache_entry *log_cache_slot(const struct log_cache *c, uint64_t index)
{
    return &c->ring[index & (c->capacity - 1)];
}

static void log_cache_forget(struct log_cache *c, uint64_t index)
{
    struct log_cache_entry *e = log_cache_slot(c, index);
    c->size -= e->payload.size;
    c->count--;
    log_cache_block_unref(e->block);
    *e = (struct log_cache_entry){0};
}

static void log_cache_grow(struct log_cache *c)
{
    const struct log_cache old = *c;
    c->capacity = old.capacity ? old.capacity * 2 : FIRST_CAPACITY;
    c->ring = mem_zeroed(c->capacity, sizeof(*c->ring));
    for (uint64_t i = old.first; i < old.first + old.count; i++)
        *log_cache_slot(c, i) = *log_cache_slot(&old, i);
    free(old.ring);
}

void log_cache_done(struct log_cache *c)
{
    log_cache_truncate(c, 0);
    free(c->ring);
    *c = (struct log_cache){0};
}

void log_cache_append(struct log_cache *c, uint64_t index, uint64_t term, uint8_t type,
                      struct span payload, struct log_cache_block *block)
{
    if (c->count == 0)
        c->first = index;
    assert(index == c->first + c->count);
    if (c->count == c->capacity)
        log_cache_grow(c);
    block->refs++;
    *log_cache_slot(c, index) = (struct log_cache_entry){
        .term = term, .payload = payload, .block = block, .type = type};
    c->count++;
    c->size += payload.size;
}

void log_cache_truncate(struct log_cache *c, uint64_t index)
{
    while (c->count > 0 && c->first + c->count > index)
        log_cache_forget(c, c->first + c->count - 1);
}

void log_cache_drop(struct log_cache *c, uint64_t index)
{
    while (c->count > 0 && c->first <= index)
        log_cache_forget(c, c->first++);
}

const struct log_cache_entry *log_cache_find(const struct log_cache *c, uint64_t index)
{
    if (c->count == 0 || index < c->first || index >= c->first + c->count)
        return NULL;
    return log_cache_slot(c, index);
}
