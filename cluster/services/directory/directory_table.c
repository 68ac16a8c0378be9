/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_record.h"

static void table_put_remote(struct directory_table *table,
                             const struct directory_index_user *user, const char *address,
                             struct arena *arena)
{
    const struct term_segment_user remote = {.peer = user->peer,
                                             .address = address,
                                             .needs_login =
                                                 user->flags & DIRECTORY_INDEX_NEEDS_LOGIN};
    struct directory_terms terms;

    directory_terms_of(user->entry, user->person, arena, &terms);
    directory_remote_put(&table->remote, remote, &terms);
}

/* The next term of the range that is the stem of a name, or NULL. */
static const struct term *table_next_stem(struct term_table_range *range)
{
    const struct term *term = term_table_next(range);
    while (term && !(term->fields & DIRECTORY_TERMS_NAME_STEM))
        term = term_table_next(range);
    return term;
}

static void table_add_term(struct directory_table *table, const struct term *term)
{
    if (term->fields & DIRECTORY_TERMS_NAME_STEM) {
        struct term_table_range range = term_table_find(&table->terms, term->text, true);
        if (table_next_stem(&range))
            (void)hashmap_set(&table->shared_stems, span_text(term->text), table);
    }
    term_table_add(&table->terms, term);
}

void directory_table_put(struct directory_table *table, struct span address,
                         const struct directory_index_user *user, struct arena *arena)
{
    struct directory_record *former = hashmap_find(&table->records, address);
    struct directory_record *record =
        user && !user->peer ? directory_record_new(user, address, &table->classes, arena)
                            : NULL;
    const struct term *term = NULL;

    if (user && user->peer)
        table_put_remote(table, user, arena_text(arena, address), arena);
    else if (!former)
        directory_remote_remove(&table->remote, arena_text(arena, address));
    directory_record_forget_last_seen(former);
    if (former)
        former->visit = 0;
    if (former && record && former->size == record->size &&
        memcmp(former, record, record->size) == 0) {
        free(record);
        return;
    }
    if (record) { /* first, so that a class that both have stays */
        directory_class_add(record->class, record->address);
        directory_census_count(&table->census, address, user->login, DIRECTORY_CENSUS_ADD);
    }
    if (former) {
        directory_census_count(&table->census, address, former->class->facts.login,
                               DIRECTORY_CENSUS_REMOVE);
        directory_class_remove(&table->classes, former->class, former->address);
    }
    while (former && (term = directory_record_next_term(former, term)))
        term_table_remove(&table->terms, term);
    free(hashmap_remove(&table->records, address));
    while (record && (term = directory_record_next_term(record, term)))
        table_add_term(table, term);
    if (record)
        (void)hashmap_set(&table->records, address, record);
}

void directory_table_clear(struct directory_table *table)
{
    void *record = NULL;
    for (size_t at = 0; hashmap_next(&table->records, &at, NULL, &record);)
        free(record);
    hashmap_done(&table->records);
    directory_class_clear(&table->classes);
    hashmap_done(&table->shared_stems);
    directory_census_done(&table->census);
    term_table_done(&table->terms);
    directory_remote_done(&table->remote);
}

static int table_compare_spans(const void *one, const void *other)
{
    return span_compare(*(const struct span *)one, *(const struct span *)other);
}

void directory_table_namesakes(struct directory_table *table, struct arena *arena,
                               struct directory_index_result *ret_result)
{
    CLEANUP(hashmap_done) struct hashmap found = {0};
    struct span key;

    *ret_result = (struct directory_index_result){0};
    for (size_t at = 0; hashmap_next(&table->shared_stems, &at, &key, NULL);) {
        struct term_table_range range =
            term_table_find(&table->terms, arena_text(arena, key), true);
        const struct term *first = table_next_stem(&range);
        for (const struct term *term = NULL; first && (term = table_next_stem(&range));) {
            (void)hashmap_set(&found, span_text(directory_record_of(first)->address), table);
            (void)hashmap_set(&found, span_text(directory_record_of(term)->address), table);
        }
    }
    ret_result->addresses = arena_zeroed(arena, (hashmap_count(&found) + 1) * sizeof(key));
    for (size_t at = 0; hashmap_next(&found, &at, &key, NULL);)
        ret_result->addresses[ret_result->count++] = arena_copy(arena, key);
    qsort(ret_result->addresses, ret_result->count, sizeof(key), table_compare_spans);
    ret_result->total = ret_result->count;
}
