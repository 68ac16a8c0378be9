/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_index.h"

#include <assert.h>
#include <stdlib.h>

#include "base/event/atomic_cell.h"
#include "base/event/rwlock.h"
#include "base/sys/failed_read.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/directory/address_subset.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_match.h"
#include "cluster/services/directory/directory_record.h"
#include "cluster/services/directory/directory_table.h"
#include "cluster/services/directory/directory_user.h"
#include "replication/read/read.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"
#include "replication/state/statedb.h"

enum { INDEX_QUEUE_MAX = 1024, INDEX_USER_ID = 1 /* the unique index of the field `name` */ };

enum { INDEX_SUBSETS_MAX = 4 };

struct directory_index {
    struct statedb_observer observer;
    const struct statedb_view *view;
    const struct directory_index_source *source;
    struct pool *pool;
    struct strbuf entry_key, id_key, line_key, peer_key,
        home_key; /* prefixes of observed keys */

    /* Only appended to, under changes_lock. */
    const struct address_subset_rule *rules[INDEX_SUBSETS_MAX];
    struct address_subset *subsets[INDEX_SUBSETS_MAX];
    struct atomic_cell subset_count;

    struct rwlock changes_lock;        /* held briefly, also by the replication thread */
    struct hashmap changes;            /* addresses; without a domain: in the default one */
    struct hashmap logins;             /* addresses that have gained or lost a session's row */
    struct hashmap ends;               /* keys of KEYSPACE_ENDED */
    bool is_void;                      /* all users must be read */
    struct directory_census published; /* a copy of `census`, while that changes */

    struct rwlock lock;
    struct directory_table table;
};

static struct directory_index *index_of(const struct statedb_view *view)
{
    return CONTAINER_OF_OR_NULL(statedb_observer(view, STATEDB_OBSERVER_DIRECTORY),
                                struct directory_index, observer);
}

/* ---- Following the replica -------------------------------------------------------------- */

/* The text that follows a prefix and `skip` further bytes; empty if the key is another one. */
static struct span index_key_text(struct span key, const struct strbuf *prefix, size_t skip)
{
    if (!span_has_prefix(key, strbuf_span(prefix)))
        return SPAN_NONE;
    key = span_from(key, prefix->size + skip);
    return span_first(key, span_index(key, '\0'));
}

static void index_note_session(struct directory_index *index, enum keyspace_cf cf,
                               struct span key, bool is_deleted)
{
    rwlock_write(&index->changes_lock);
    if (cf == KEYSPACE_SESSIONS_OF)
        (void)hashmap_set(&index->logins, keyspace_text_at(key, 0), index);
    else if (is_deleted)
        (void)hashmap_remove(&index->ends, key);
    else
        (void)hashmap_set(&index->ends, key, index);
    rwlock_leave(&index->changes_lock);
}

static void index_note_change(struct statedb_observer *observer, enum keyspace_cf cf,
                              struct span key, bool is_deleted)
{
    struct directory_index *index = CONTAINER_OF(observer, struct directory_index, observer);
    if (cf == KEYSPACE_SESSIONS_OF || cf == KEYSPACE_ENDED) {
        index_note_session(index, cf, key, is_deleted);
        return;
    }
    for (size_t i = 0; i < atomic_cell_get(&index->subset_count); i++)
        address_subset_note(index->subsets[i], cf, key);
    struct span name = cf == KEYSPACE_USERS ? keyspace_text_at(key, 0)
                                            : index_key_text(key, &index->entry_key, 0);

    if (name.size == 0) /* an account without an entry loses or regains its user ID */
        name = index_key_text(key, &index->id_key, 0);
    if (name.size == 0)
        name = index_key_text(key, &index->peer_key, sizeof(uint64_t) + 1);
    if (name.size == 0)
        name = index_key_text(key, &index->home_key, 0);
    if (name.size == 0)
        name = index_key_text(key, &index->line_key, 0);
    if (name.size == 0)
        return;
    rwlock_write(&index->changes_lock);
    (void)hashmap_set(&index->changes, name, index);
    rwlock_leave(&index->changes_lock);
}

void directory_index_invalidate(struct directory_index *index)
{
    rwlock_write(&index->changes_lock);
    index->is_void = true;
    rwlock_leave(&index->changes_lock);
}

static void index_note_void(struct statedb_observer *observer)
{
    struct directory_index *index = CONTAINER_OF(observer, struct directory_index, observer);

    directory_index_invalidate(index);
    for (size_t i = 0; i < atomic_cell_get(&index->subset_count); i++)
        address_subset_invalidate(index->subsets[i]);
}

struct index_reading {
    struct directory_index *index;
    const char *domain;
    struct arena arena;
    int rc;
};

static int index_read_again(struct directory_index *index, struct span address,
                            struct arena *arena)
{
    struct directory_index_user user;
    const int rc = index->source->read(index->view, address, arena, &user);

    directory_table_put(&index->table, address, rc == 1 ? &user : NULL, arena);
    return rc < 0 ? rc : 0;
}

static void index_read_name(struct span name, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};
    struct index_reading *reading = arg;

    strbuf_add(&address, name);
    if (span_index(name, '@') == name.size && reading->domain)
        strbuf_printf(&address, "@%s", reading->domain);
    if (reading->rc == 0)
        reading->rc = index_read_again(reading->index, strbuf_span(&address), &reading->arena);
    arena_reset(&reading->arena);
}

static void index_publish_census(struct directory_index *index)
{
    rwlock_write(&index->changes_lock);
    directory_census_copy(&index->published, &index->table.census);
    rwlock_leave(&index->changes_lock);
}

/* A session that is gone by now was noted in `logins`, or will be. */
static void index_follow_sessions(struct directory_index *index)
{
    struct span key;

    rwlock_write(&index->changes_lock);
    CLEANUP(hashmap_done) struct hashmap logins = index->logins, ends = index->ends;
    index->logins = index->ends = (struct hashmap){0};
    rwlock_leave(&index->changes_lock);
    for (size_t at = 0; hashmap_next(&logins, &at, &key, NULL);)
        directory_record_forget_last_seen(hashmap_find(&index->table.records, key));
    for (size_t at = 0; hashmap_next(&ends, &at, &key, NULL);) {
        READ_OWNED Store__SessionRow *row = NULL;
        if (read_session(index->view, keyspace_tail(key, KEYSPACE_SESSION_SIZE), &row) == 1)
            directory_record_forget_last_seen(
                hashmap_find(&index->table.records, span_text(row->user)));
    }
}

/* Under index->lock. */
static int index_catch_up(struct directory_index *index)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct index_reading reading = {.index = index};
    const uint64_t mark = failed_read_mark();
    struct span name;
    int rc = 0;

    rwlock_write(&index->changes_lock);
    struct hashmap changes = index->changes;
    const bool is_void = index->is_void;
    index->changes = (struct hashmap){0};
    index->is_void = false;
    rwlock_leave(&index->changes_lock);

    index_follow_sessions(index);
    if (is_void) {
        directory_table_clear(&index->table);
        rc = index->source->list(index->view, index_read_name, &reading);
    }
    if (hashmap_count(&changes) > 0)
        reading.domain = directory_domain_default(index->view, &arena);
    for (size_t at = 0; hashmap_next(&changes, &at, &name, NULL);)
        index_read_name(name, &reading);
    if (is_void || hashmap_count(&changes) > 0)
        directory_remote_commit(&index->table.remote);
    if ((is_void || hashmap_count(&changes) > 0) && rc >= 0 && reading.rc >= 0)
        index_publish_census(index);
    hashmap_done(&changes);
    arena_done(&reading.arena);
    if (failed_read_since(mark))
        rc = ERR_STORAGE;
    if (rc < 0 || reading.rc < 0)
        directory_index_invalidate(index);
    return rc < 0 ? rc : reading.rc;
}

bool directory_index_is_current(struct directory_index *index)
{
    rwlock_read(&index->changes_lock);
    const bool is_current = !index->is_void && hashmap_count(&index->changes) == 0;
    rwlock_leave(&index->changes_lock);
    return is_current;
}

void directory_index_refresh(struct directory_index *index)
{
    rwlock_write(&index->lock);
    (void)index_catch_up(index); /* the next search tries again, and reports the error */
    rwlock_leave(&index->lock);
}

struct directory_census_result directory_index_census(const struct statedb_view *view,
                                                      struct span domain)
{
    struct directory_index *index = index_of(view);

    if (!index)
        return directory_census_of(&(struct directory_census){0}, domain);
    rwlock_read(&index->changes_lock);
    const struct directory_census_result result =
        directory_census_of(&index->published, domain);
    rwlock_leave(&index->changes_lock);
    return result;
}

/* Logins begin before the index is built. After an error, that build completes the census. */
static void index_take_first_census(struct directory_index *index)
{
    CLEANUP(arena_done) struct arena arena = {0};

    READ_EACH (read_users, it, index->view, SPAN_NONE, SIZE_MAX, NULL) {
        Admin__EndUser *entry = NULL;
        if (directory_user_of_account(index->view, it.user, it.row, &arena, &entry) == 1)
            directory_census_count(&index->published, it.user,
                                   directory_login_facts(entry, it.row), DIRECTORY_CENSUS_ADD);
        arena_reset(&arena);
    }
}

struct directory_index *directory_index_new(const struct statedb_view *view,
                                            const struct directory_index_source *source)
{
    struct directory_index *index = mem_zeroed(1, sizeof(*index));

    index->observer =
        (struct statedb_observer){.families = 1U << KEYSPACE_USERS | 1U << KEYSPACE_MENTIONS |
                                              1U << KEYSPACE_SESSIONS_OF | 1U << KEYSPACE_ENDED,
                                  .changed = index_note_change,
                                  .exchanged = index_note_void};
    index->view = view;
    index->source = source;
    index->is_void = true;
    rwlock_init(&index->changes_lock);
    rwlock_init(&index->lock);
    if (pool_new(1, INDEX_QUEUE_MAX, &index->pool) < 0)
        abort(); /* no memory or no thread */
    read_object_key_begin(&index->entry_key, KEYSPACE_GROUP, KEYSPACE_OBJECT_ROW);
    strbuf_add_u32be(&index->entry_key, READ_OBJECT_USER);
    read_object_key_begin(&index->id_key, KEYSPACE_GROUP, KEYSPACE_OBJECT_UNIQUE);
    strbuf_add_u32be(&index->id_key, READ_OBJECT_USER);
    strbuf_add_u32be(&index->id_key, INDEX_USER_ID);
    read_object_key_begin(&index->line_key, KEYSPACE_GROUP, KEYSPACE_OBJECT_INDEX);
    strbuf_add_u32be(&index->line_key, READ_OBJECT_LINE);
    strbuf_add_u32be(&index->line_key, READ_OBJECT_LINE_USER);
    read_peer_key(&index->peer_key, KEYSPACE_PEER_ENTRY, 0, SPAN_NONE);
    read_peer_key(&index->home_key, KEYSPACE_PEER_HOME, 0, SPAN_NONE);
    index_take_first_census(index);
    statedb_observe(view, STATEDB_OBSERVER_DIRECTORY, &index->observer);
    return index;
}

void directory_index_free(struct directory_index *index)
{
    pool_free(index->pool);
    statedb_observe(index->view, STATEDB_OBSERVER_DIRECTORY, NULL);
    directory_table_clear(&index->table);
    for (size_t i = 0; i < atomic_cell_get(&index->subset_count); i++)
        address_subset_free(index->subsets[i]);
    directory_census_done(&index->published);
    hashmap_done(&index->changes);
    hashmap_done(&index->logins);
    hashmap_done(&index->ends);
    strbuf_done(&index->entry_key);
    strbuf_done(&index->id_key);
    strbuf_done(&index->line_key);
    strbuf_done(&index->peer_key);
    strbuf_done(&index->home_key);
    rwlock_done(&index->changes_lock);
    rwlock_done(&index->lock);
    free(index);
}

/* ---- Searching -------------------------------------------------------------------------- */

int directory_index_search(const struct statedb_view *view,
                           const struct directory_index_query *query, struct arena *arena,
                           struct directory_index_result *ret_result)
{
    struct directory_index *index = index_of(view);

    *ret_result = (struct directory_index_result){0};
    if (!index)
        return ERR_CLOSED;
    const uint64_t began_us = monoclock_us();
    rwlock_write(&index->lock);
    const int rc = index_catch_up(index);
    ret_result->waited_us = monoclock_us() - began_us;
    if (rc == 0)
        directory_match_run(&index->table, view, query, arena, ret_result);
    rwlock_leave(&index->lock);
    return rc;
}

int directory_index_namesakes(const struct statedb_view *view, struct arena *arena,
                              struct directory_index_result *ret_result)
{
    struct directory_index *index = index_of(view);

    *ret_result = (struct directory_index_result){0};
    if (!index)
        return ERR_CLOSED;
    rwlock_write(&index->lock);
    const int rc = index_catch_up(index);
    directory_table_namesakes(&index->table, arena, ret_result);
    rwlock_leave(&index->lock);
    return rc;
}

static struct address_subset *index_subset_of(struct directory_index *index,
                                              const struct address_subset_rule *rule)
{
    size_t at = 0;

    rwlock_write(&index->changes_lock);
    const size_t count = atomic_cell_get(&index->subset_count);
    while (at < count && index->rules[at] != rule)
        at++;
    assert(at < INDEX_SUBSETS_MAX);
    if (at == count) {
        index->rules[at] = rule;
        index->subsets[at] = address_subset_new(rule);
        atomic_cell_set(&index->subset_count, count + 1);
    }
    rwlock_leave(&index->changes_lock);
    return index->subsets[at];
}

int directory_index_subset(const struct statedb_view *view,
                           const struct address_subset_rule *rule, struct span after,
                           struct arena *arena, struct directory_index_result *ret_result)
{
    struct directory_index *index = index_of(view);

    *ret_result = (struct directory_index_result){0};
    if (!index)
        return ERR_CLOSED;
    const int rc = address_subset_read(index_subset_of(index, rule), view, after, arena,
                                       &ret_result->addresses, &ret_result->count);
    ret_result->total = ret_result->count;
    return rc;
}

int directory_index_read(const struct statedb_view *view, struct span address,
                         struct arena *arena, struct directory_index_user *ret_user)
{
    const struct directory_index *index = index_of(view);
    return index ? index->source->read(view, address, arena, ret_user) : ERR_CLOSED;
}

int directory_index_submit(const struct statedb_view *view, struct pool_job *job,
                           struct span caller)
{
    const struct directory_index *index = index_of(view);
    return index ? pool_submit_for(index->pool, job, hashmap_hash(caller)) : ERR_CLOSED;
}
