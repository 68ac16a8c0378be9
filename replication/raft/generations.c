/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/generations.h"

#include <stdlib.h>

#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/fnv.h"
#include "base/util/macros.h"
#include "base/util/mem.h"

enum { GENERATIONS_ITEM_SIZE = 3 * sizeof(uint64_t) };

void generations_done(struct generations *g)
{
    free(g->items);
    *g = (struct generations){0};
}

bool generations_begins(const struct generations *g, const struct consensus_entry *e)
{
    return g->count > 0 &&
           (e->type == CONSENSUS_BARRIER || e->term != g->items[g->count - 1].term);
}

/* FNV-1a. The result is stored, so it must never change. */
static uint64_t generations_number(const struct consensus_entry *e)
{
    const uint64_t hash = fnv_64_add(FNV_64_START ^ e->term, e->payload);
    return hash ? hash : 1;
}

void generations_add(struct generations *g, uint64_t index, const struct consensus_entry *e)
{
    if (g->count == GENERATIONS_MAX)
        memmove(g->items, g->items + 1, --g->count * sizeof(*g->items));
    g->items = mem_resized(g->items, g->count + 1, sizeof(*g->items));
    g->items[g->count++] =
        (struct generation){.index = index, .term = e->term, .number = generations_number(e)};
}

void generations_truncate(struct generations *g, uint64_t from)
{
    while (g->count > 0 && g->items[g->count - 1].index >= from)
        g->count--;
}

const struct generation *generations_at(const struct generations *g, uint64_t index)
{
    for (size_t i = g->count; i > 0; i--)
        if (g->items[i - 1].index <= index)
            return &g->items[i - 1];
    return NULL;
}

uint64_t generations_number_at(const struct generations *g, uint64_t index)
{
    const struct generation *at = generations_at(g, index);
    return at ? at->number : 0;
}

enum generations_answer generations_compare(const struct generations *g, uint64_t last,
                                            uint64_t index, uint64_t number)
{
    const uint64_t own = generations_number_at(g, index);
    if (own == 0 || number == 0)
        return GENERATIONS_UNKNOWN;
    return own == number && index <= last ? GENERATIONS_SAME : GENERATIONS_OTHER;
}

/* The first index at which a generation of `a` begins and `b` has another one, or `end`. */
static uint64_t generations_first_other(const struct generations *a,
                                        const struct generations *b, uint64_t end)
{
    for (size_t i = 0; i < a->count && a->items[i].index < end; i++)
        if (generations_compare(b, end, a->items[i].index, a->items[i].number) ==
            GENERATIONS_OTHER)
            return a->items[i].index;
    return end;
}

uint64_t generations_last_shared(const struct generations *a, uint64_t a_last,
                                 const struct generations *b, uint64_t b_last)
{
    const uint64_t end = generations_first_other(a, b, MIN(a_last, b_last) + 1);
    return generations_first_other(b, a, end) - 1;
}

void generations_format(const struct generations *g, struct strbuf *out)
{
    for (size_t i = 0; i < g->count; i++) {
        strbuf_add_u64be(out, g->items[i].index);
        strbuf_add_u64be(out, g->items[i].term);
        strbuf_add_u64be(out, g->items[i].number);
    }
}

static uint64_t generations_take(struct cursor *c)
{
    const uint64_t high = cursor_u32be(c);
    return high << 32 | cursor_u32be(c);
}

int generations_parse(struct generations *g, struct span bytes)
{
    struct cursor c = cursor_of(bytes.ptr, bytes.size);
    const size_t count = bytes.size / GENERATIONS_ITEM_SIZE;
    generations_done(g);
    if (bytes.size % GENERATIONS_ITEM_SIZE != 0 || count > GENERATIONS_MAX)
        return ERR_CORRUPT;
    g->items = mem_zeroed(count + 1, sizeof(*g->items));
    for (; g->count < count; g->count++) {
        g->items[g->count].index = generations_take(&c);
        g->items[g->count].term = generations_take(&c);
        g->items[g->count].number = generations_take(&c);
    }
    return 0;
}
