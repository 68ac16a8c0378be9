/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_store.h"

#include <assert.h>

#include "base/util/mem.h"

struct operation {
    uint32_t kind, family, key_size, value_size;
};

/* ---- Lifecycle --------------------------------------------------------------------------- */

void sim_store_init(struct sim_store *s)
{
    *s = (struct sim_store){.space_left = UINT64_MAX};
    sim_store_add_family(s, "default");
}

/* Drops the undo log, which makes the changes permanent. */
static void store_forget_changes(struct sim_store *s)
{
    for (size_t i = 0; i < s->change_count; i++) {
        sim_table_row_unref(s->changes[i].before);
        sim_table_row_unref(s->changes[i].after);
    }
    s->change_count = s->batch_count = 0;
}

void sim_store_done(struct sim_store *s)
{
    store_forget_changes(s);
    free(s->changes);
    strbuf_done(&s->limbo);
    for (uint32_t i = 0; i < s->family_count; i++) {
        free(s->families[i].name);
        sim_table_unref(s->families[i].rows);
    }
    free(s->families);
    *s = (struct sim_store){0};
}

void sim_store_copy(const struct sim_store *s, struct sim_store *ret_copy)
{
    *ret_copy = (struct sim_store){.space_left = UINT64_MAX, .family_count = s->family_count};
    ret_copy->families = mem_zeroed(s->family_count, sizeof(*s->families));
    for (uint32_t i = 0; i < s->family_count; i++) {
        const struct sim_store_family *from = &s->families[i];
        ret_copy->families[i] =
            (struct sim_store_family){.name = mem_text(from->name, strlen(from->name)),
                                      .rows = sim_table_ref(from->rows),
                                      .flushed_size = from->rows->size,
                                      .is_dropped = from->is_dropped};
    }
}

uint32_t sim_store_find_family(const struct sim_store *s, const char *name)
{
    uint32_t i = 0;
    while (i < s->family_count &&
           (s->families[i].is_dropped || strcmp(s->families[i].name, name) != 0))
        i++;
    return i;
}

void sim_store_add_family(struct sim_store *s, const char *name)
{
    s->families = mem_resized(s->families, s->family_count + 1, sizeof(*s->families));
    s->families[s->family_count++] = (struct sim_store_family){
        .name = mem_text(name, strlen(name)), .rows = sim_table_new()};
}

/* ---- Batches -------------------------------------------------------------------------- */

void sim_store_add(struct strbuf *batch, enum sim_store_kind kind, uint32_t family,
                   struct span key, struct span value)
{
    const struct operation o = {kind, family, (uint32_t)key.size, (uint32_t)value.size};
    strbuf_add(batch, span_of(&o, sizeof(o)));
    strbuf_add(batch, key);
    strbuf_add(batch, value);
}

/* Takes the next operation off the batch; false at its end. */
static bool store_next(struct span *batch, struct operation *ret_o, struct span *ret_key,
                       struct span *ret_value)
{
    if (batch->size == 0)
        return false;
    memcpy(ret_o, batch->ptr, sizeof(*ret_o));
    *batch = span_from(*batch, sizeof(*ret_o));
    *ret_key = span_first(*batch, ret_o->key_size);
    *batch = span_from(*batch, ret_o->key_size);
    *ret_value = span_first(*batch, ret_o->value_size);
    *batch = span_from(*batch, ret_o->value_size);
    return true;
}

/* Adds a change to the undo log. Takes over the reference to before. */
static void store_note(struct sim_store *s, uint32_t family, struct sim_table_row *before,
                       struct sim_table_row *after)
{
    if (s->change_count == s->change_capacity) {
        s->change_capacity = s->change_capacity ? s->change_capacity * 2 : 64;
        s->changes = mem_resized(s->changes, s->change_capacity, sizeof(*s->changes));
    }
    s->changes[s->change_count++] = (struct sim_store_change){
        .before = before, .after = after ? sim_table_row_ref(after) : NULL, .family = family};
}

static void store_cut(struct sim_store *s, uint32_t family, size_t from, size_t to,
                      bool is_synced)
{
    struct sim_table **rows = &s->families[family].rows;
    for (size_t i = from; !is_synced && i < to; i++)
        store_note(s, family, sim_table_row_ref((*rows)->rows[i]), NULL);
    sim_table_cut(rows, from, to);
}

static void store_apply_one(struct sim_store *s, const struct operation *o, struct span key,
                            struct span value, bool is_synced)
{
    struct sim_store_family *f = &s->families[o->family];
    f->unflushed_size += key.size + value.size;
    if (o->kind != SIM_STORE_PUT) {
        const size_t from = sim_table_seek(f->rows, key);
        size_t to = from;
        if (o->kind == SIM_STORE_DELETE_RANGE)
            to = sim_table_seek(f->rows, value);
        else if (from < f->rows->count && span_equal(sim_table_key(f->rows->rows[from]), key))
            to++;
        store_cut(s, o->family, from, to, is_synced);
        return;
    }
    struct sim_table_row *row = sim_table_row_new(key, value);
    struct sim_table_row *former = sim_table_put(&f->rows, row);
    if (is_synced)
        sim_table_row_unref(former);
    else
        store_note(s, o->family, former, row);
}

static void store_apply(struct sim_store *s, struct span batch, bool is_synced)
{
    const size_t first = s->change_count;
    struct operation o;
    struct span key, value;
    while (store_next(&batch, &o, &key, &value))
        store_apply_one(s, &o, key, value, is_synced);
    if (s->change_count > first) {
        s->changes[first].is_first = true;
        s->batch_count++;
    }
}

static bool store_knows_families(const struct sim_store *s, struct span batch)
{
    struct operation o;
    struct span key, value;
    while (store_next(&batch, &o, &key, &value))
        if (o.family >= s->family_count || s->families[o.family].is_dropped)
            return false;
    return true;
}

/* ---- Writing -------------------------------------------------------------------------- */

const char *sim_store_sync(struct sim_store *s)
{
    if (s->failure)
        return s->failure;
    if (s->is_sync_failing) {
        s->is_sync_failing = false;
        return s->failure = "IO error: While fdatasync: Input/output error";
    }
    if (!s->is_sync_lying)
        store_forget_changes(s);
    return NULL;
}

const char *sim_store_write(struct sim_store *s, const struct strbuf *batch, bool is_synced)
{
    if (s->failure)
        return s->failure;
    if (!store_knows_families(s, strbuf_span(batch)))
        return s->failure = "Invalid argument: Invalid column family specified in write batch";
    if (batch->size > s->space_left)
        return s->failure = "IO error: No space left on device";
    if (s->space_left != UINT64_MAX)
        s->space_left -= batch->size;
    if (is_synced && sim_store_sync(s)) {
        strbuf_add(&s->limbo, strbuf_span(batch)); /* written, although its sync failed */
        return s->failure;
    }
    store_apply(s, strbuf_span(batch), is_synced && !s->is_sync_lying);
    return NULL;
}

const char *sim_store_flush(struct sim_store *s, uint32_t family)
{
    const char *error = sim_store_sync(s);
    if (error)
        return error;
    s->families[family].flushed_size = s->families[family].rows->size;
    s->families[family].unflushed_size = 0;
    return NULL;
}

/* ---- Crash and recovery --------------------------------------------------------------- */

static void store_undo_batch(struct sim_store *s)
{
    bool is_first = false;
    assert(s->batch_count > 0);
    while (!is_first) {
        const struct sim_store_change c = s->changes[--s->change_count];
        struct sim_table **rows = &s->families[c.family].rows;
        if (c.before) {
            sim_table_row_unref(sim_table_put(rows, c.before));
        } else {
            const size_t at = sim_table_seek(*rows, sim_table_key(c.after));
            sim_table_cut(rows, at, at + 1);
        }
        sim_table_row_unref(c.after);
        is_first = c.is_first;
    }
    s->batch_count--;
}

void sim_store_crash(struct sim_store *s, struct prng *prng)
{
    s->failure = NULL;
    if (!prng)
        return;
    const size_t written = s->batch_count + (s->limbo.size > 0);
    const size_t kept = prng_below(prng, written + 1);
    if (kept < written)
        strbuf_clear(&s->limbo);
    while (s->batch_count > kept)
        store_undo_batch(s);
    store_forget_changes(s); /* whatever survived is durable now */
}

const char *sim_store_recover(struct sim_store *s)
{
    s->failure = NULL;
    store_apply(s, strbuf_span(&s->limbo), false);
    strbuf_clear(&s->limbo);
    const char *error = NULL;
    for (uint32_t i = 0; !error && i < s->family_count; i++)
        error = sim_store_flush(s, i);
    return error;
}
