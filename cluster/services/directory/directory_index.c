/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_index.h"

#include <stdlib.h>

#include "base/event/rwlock.h"
#include "base/sys/failed_read.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_remote.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/term_table.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/read/read.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_wall.h"
#include "replication/state/statedb.h"

enum { INDEX_NAME_MAX = 64 }; /* bytes that decide the order */
enum { INDEX_QUEUE_MAX = 1024, INDEX_USER_ID = 1 /* the unique index of the field `name` */ };

/* A local user. One allocation: this, the address, the name in lower case, the LDAP directory,
 * and the aligned terms. */
struct index_record {
    uint64_t last_seen_us; /* UINT64_MAX: it has a session */
    uint32_t size, terms_at;
    unsigned flags;
    struct directory_login_facts login;
    bool has_last_seen; /* it is read when a search needs it */
    char address[];
};

struct directory_index {
    struct statedb_observer observer;
    const struct statedb_view *view;
    const struct directory_index_source *source;
    struct pool *pool;
    struct strbuf entry_key, id_key, peer_key, home_key; /* prefixes of the observed keys */

    struct rwlock changes_lock;        /* held briefly, also by the replication thread */
    struct hashmap changes;            /* addresses; without a domain: in the default one */
    struct hashmap logins;             /* addresses that have gained or lost a session's row */
    struct hashmap ends;               /* keys of KEYSPACE_ENDED */
    bool is_void;                      /* all users must be read */
    struct directory_census published; /* a copy of `census`, while that changes */

    struct rwlock lock;
    struct hashmap records;      /* by address */
    struct hashmap shared_stems; /* those that two users have, or have had */
    struct directory_census census;
    struct term_table terms;
    struct directory_remote remote;
};

static struct directory_index *index_of(const struct statedb_view *view)
{
    return CONTAINER_OF_OR_NULL(statedb_observer(view, STATEDB_OBSERVER_DIRECTORY),
                                struct directory_index, observer);
}

/* ---- Records ---------------------------------------------------------------------------- */

static size_t index_padded(size_t size)
{
    return (size + alignof(struct term) - 1) / alignof(struct term) * alignof(struct term);
}

/* The term after another one (NULL: the first), or NULL. */
static const struct term *index_next_term(const struct index_record *record,
                                          const struct term *term)
{
    const size_t at = term ? term->offset + index_padded(sizeof(*term) + strlen(term->text) + 1)
                           : record->terms_at;
    return at < record->size ? (const void *)((const char *)record + at) : NULL;
}

static struct index_record *index_make_record(const struct directory_index_user *user,
                                              struct span address, struct arena *arena)
{
    struct directory_terms terms;
    const char *name = object_rules_fold(
        span_text(directory_user_full_name(user->entry, user->person, arena)), arena);
    const size_t name_size = strnlen(name, INDEX_NAME_MAX);
    const size_t directory_at = address.size + name_size + 2,
                 directory_size = strlen(user->entry->ldap_directory) + 1;
    size_t at =
        index_padded(offsetof(struct index_record, address) + directory_at + directory_size);
    size_t size = at;

    directory_terms_of_local(user->entry, user->person, arena, &terms);
    for (size_t i = 0; i < terms.count; i++)
        size += index_padded(sizeof(struct term) + terms.at[i].text.size + 1);
    struct index_record *record = mem_zeroed(1, size);
    record->size = (uint32_t)size;
    record->terms_at = (uint32_t)at;
    record->flags =
        user->flags | (user->entry->sip_digests[0] ? 0U : DIRECTORY_INDEX_NO_SIP_PASSWORD);
    record->login = user->login;
    memcpy(record->address, address.ptr, address.size);
    memcpy(record->address + address.size + 1, name, name_size);
    memcpy(record->address + directory_at, user->entry->ldap_directory, directory_size);
    for (size_t i = 0; i < terms.count; i++) {
        struct term *term = (void *)((char *)record + at);
        term->offset = (uint32_t)at;
        term->fields = terms.at[i].fields;
        memcpy(term->text, terms.at[i].text.ptr, terms.at[i].text.size);
        at += index_padded(sizeof(*term) + terms.at[i].text.size + 1);
    }
    return record;
}

static void index_put_remote(struct directory_index *index,
                             const struct directory_index_user *user, const char *address,
                             struct arena *arena)
{
    const struct term_segment_user remote = {.peer = user->peer,
                                             .address = address,
                                             .needs_login =
                                                 user->flags & DIRECTORY_INDEX_NEEDS_LOGIN};
    struct directory_terms terms;

    directory_terms_of(user->entry, user->person, arena, &terms);
    directory_remote_put(&index->remote, remote, &terms);
}

static struct index_record *index_record_of(const struct term *term)
{
    return UNCONST((const void *)((const char *)term - term->offset));
}

/* The next term of the range that is the stem of a name, or NULL. */
static const struct term *index_next_stem(struct term_table_range *range)
{
    const struct term *term = term_table_next(range);
    while (term && !(term->fields & DIRECTORY_TERMS_NAME_STEM))
        term = term_table_next(range);
    return term;
}

static void index_add_term(struct directory_index *index, const struct term *term)
{
    if (term->fields & DIRECTORY_TERMS_NAME_STEM) {
        struct term_table_range range = term_table_find(&index->terms, term->text, true);
        if (index_next_stem(&range))
            (void)hashmap_set(&index->shared_stems, span_text(term->text), index);
    }
    term_table_add(&index->terms, term);
}

static void index_forget_last_seen(struct index_record *record)
{
    if (!record)
        return;
    record->has_last_seen = false;
    record->last_seen_us = 0;
}

static int index_read_again(struct directory_index *index, struct span address,
                            struct arena *arena)
{
    struct directory_index_user user;
    const int rc = index->source->read(index->view, address, arena, &user);
    struct index_record *former = hashmap_find(&index->records, address);
    struct index_record *record =
        rc == 1 && !user.peer ? index_make_record(&user, address, arena) : NULL;
    const struct term *term = NULL;

    if (rc == 1 && user.peer)
        index_put_remote(index, &user, arena_text(arena, address), arena);
    else if (!former)
        directory_remote_remove(&index->remote, arena_text(arena, address));
    index_forget_last_seen(former);
    if (former && record && former->size == record->size &&
        memcmp(former, record, record->size) == 0) {
        free(record);
        return 0;
    }
    if (former)
        directory_census_count(&index->census, address, former->login, DIRECTORY_CENSUS_REMOVE);
    if (record)
        directory_census_count(&index->census, address, record->login, DIRECTORY_CENSUS_ADD);
    while (former && (term = index_next_term(former, term)))
        term_table_remove(&index->terms, term);
    free(hashmap_remove(&index->records, address));
    while (record && (term = index_next_term(record, term)))
        index_add_term(index, term);
    if (record)
        (void)hashmap_set(&index->records, address, record);
    return rc < 0 ? rc : 0;
}

static void index_clear(struct directory_index *index)
{
    void *record = NULL;
    for (size_t at = 0; hashmap_next(&index->records, &at, NULL, &record);)
        free(record);
    hashmap_done(&index->records);
    hashmap_done(&index->shared_stems);
    directory_census_done(&index->census);
    term_table_done(&index->terms);
    directory_remote_done(&index->remote);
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
    struct span name = cf == KEYSPACE_USERS ? keyspace_text_at(key, 0)
                                            : index_key_text(key, &index->entry_key, 0);

    if (name.size == 0) /* an account without an entry loses or regains its user ID */
        name = index_key_text(key, &index->id_key, 0);
    if (name.size == 0)
        name = index_key_text(key, &index->peer_key, sizeof(uint64_t) + 1);
    if (name.size == 0)
        name = index_key_text(key, &index->home_key, 0);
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
    directory_index_invalidate(CONTAINER_OF(observer, struct directory_index, observer));
}

struct index_reading {
    struct directory_index *index;
    const char *domain;
    struct arena arena;
    int rc;
};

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
    directory_census_copy(&index->published, &index->census);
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
        index_forget_last_seen(hashmap_find(&index->records, key));
    for (size_t at = 0; hashmap_next(&ends, &at, &key, NULL);) {
        READ_OWNED Store__SessionRow *row = NULL;
        if (read_session(index->view, keyspace_tail(key, KEYSPACE_SESSION_SIZE), &row) == 1)
            index_forget_last_seen(hashmap_find(&index->records, span_text(row->user)));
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
        index_clear(index);
        rc = index->source->list(index->view, index_read_name, &reading);
    }
    if (hashmap_count(&changes) > 0)
        reading.domain = directory_domain_default(index->view, &arena);
    for (size_t at = 0; hashmap_next(&changes, &at, &name, NULL);)
        index_read_name(name, &reading);
    if (is_void || hashmap_count(&changes) > 0)
        directory_remote_commit(&index->remote);
    if ((is_void || hashmap_count(&changes) > 0) && rc >= 0 && reading.rc >= 0)
        index_publish_census(index);
    hashmap_done(&changes);
    arena_done(&reading.arena);
    if (failed_read_since(mark))
        rc = ERR_STORAGE;
    if (rc < 0 || reading.rc < 0)
        index_note_void(&index->observer);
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
    index_clear(index);
    directory_census_done(&index->published);
    hashmap_done(&index->changes);
    hashmap_done(&index->logins);
    hashmap_done(&index->ends);
    strbuf_done(&index->entry_key);
    strbuf_done(&index->id_key);
    strbuf_done(&index->peer_key);
    strbuf_done(&index->home_key);
    rwlock_done(&index->changes_lock);
    rwlock_done(&index->lock);
    free(index);
}

/* ---- Searching -------------------------------------------------------------------------- */

struct index_hit {
    const char *address;
    const char *term; /* "" unless the order is by term or name */
    uint64_t rank;
    bool is_descending;
    uint64_t peer; /* its place in the list of peers; by term, its ID */
};

struct index_search {
    const struct directory_index_query *query;
    const struct statedb_view *view;
    struct arena *arena;
    const Store__PeerListRow *peers; /* if the order is by clause */
    struct index_hit *hits;
    size_t count, wanted, capacity;
    uint64_t total, passed;
    bool is_walled; /* the reader is on a side of a wall */
    bool is_cut;    /* hits[wanted - 1] is a bound */
};

static bool index_probe_finds(const struct directory_terms_probe *probe,
                              const struct term *term)
{
    if (!(term->fields & probe->fields))
        return false;
    if (probe->is_within) /* the text may be in the part that is cut off */
        return strstr(term->text, probe->text) ||
               strlen(term->text) == DIRECTORY_TERMS_TEXT_MAX;
    return strncmp(term->text, probe->text, strlen(probe->text) + probe->is_exact) == 0;
}

/* The lowest term that the first successful probe finds, or NULL. */
static const struct term *index_meets(const struct index_record *record,
                                      const struct directory_terms_condition *condition,
                                      size_t *ret_probe)
{
    const struct term *lowest = NULL;
    for (size_t i = 0; i < condition->count && !lowest; i++) {
        *ret_probe = i;
        for (const struct term *term = NULL; (term = index_next_term(record, term));) {
            if (!index_probe_finds(&condition->probes[i], term))
                continue;
            if (condition->probes[i].is_exact) /* a record has each text once */
                return term;
            if (!lowest || strcmp(term->text, lowest->text) < 0)
                lowest = term;
        }
    }
    return lowest;
}

/* The term that meets the first condition, if all are met; otherwise NULL. */
static const struct term *index_meets_all(const struct index_record *record,
                                          const struct directory_terms_clause *clause)
{
    size_t probe = 0;
    if (!clause->first)
        return NULL;
    for (const struct directory_terms_condition *c = clause->first->next; c; c = c->next)
        if (!index_meets(record, c, &probe))
            return NULL;
    return index_meets(record, clause->first, &probe);
}

static int index_compare(const void *one, const void *other)
{
    const struct index_hit *a = one, *b = other;
    if (a->is_descending) {
        a = other;
        b = one;
    }
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    const int order = strcmp(a->term, b->term);
    if (order == 0 && a->peer != b->peer)
        return a->peer < b->peer ? -1 : 1;
    return order ? order : strcmp(a->address, b->address);
}

/* Keeps the first `wanted` hits in order, so a broad search sorts little. */
static void index_cut(struct index_search *s)
{
    qsort(s->hits, s->count, sizeof(*s->hits), index_compare);
    s->is_cut = s->count >= s->wanted;
    if (s->is_cut)
        s->count = s->wanted;
}

/* Returns false if the hit is too far down. */
static bool index_add_hit(struct index_search *s, struct index_hit hit)
{
    if (s->wanted == 0 || (s->is_cut && index_compare(&hit, &s->hits[s->wanted - 1]) > 0))
        return false;
    s->hits[s->count++] = hit;
    if (s->count == s->capacity)
        index_cut(s);
    return true;
}

static bool index_is_hidden(const char *address, void *arg)
{
    const struct index_search *s = arg;
    return s->is_walled && read_wall_separates(s->view, s->query->reader, span_text(address));
}

static bool index_offer_remote(size_t clause, const char *term,
                               const struct term_segment_user *user, void *arg)
{
    struct index_search *s = arg;
    struct index_hit hit = {.address = user->address, .term = "", .rank = 2 * clause + 1};

    while (s->peers && hit.peer < s->peers->n_ids && s->peers->ids[hit.peer] != user->peer)
        hit.peer++;
    if (s->query->order == DIRECTORY_INDEX_BY_TERM) {
        hit.term = arena_text(s->arena, span_text(term));
        hit.peer = user->peer;
    }
    return index_add_hit(s, hit);
}

static void index_search_remote(const struct directory_index *index, struct index_search *s)
{
    const struct directory_index_query *q = s->query;
    const struct directory_remote_query query = {
        .clauses = q->clauses,
        .clause_count = DIRECTORY_INDEX_CLAUSES_MAX,
        .has_login = !(q->without & DIRECTORY_INDEX_NEEDS_LOGIN),
        .is_by_term = q->order == DIRECTORY_INDEX_BY_TERM,
        .wanted = s->wanted,
        .offer = index_offer_remote,
        .is_hidden = s->is_walled ? index_is_hidden : NULL,
        .arg = s};

    if (!(q->without & DIRECTORY_INDEX_REMOTE))
        s->total += directory_remote_search(&index->remote, &query);
}

static uint64_t index_last_seen(const struct index_search *s, struct index_record *record)
{
    READ_OWNED Store__UserRow *account = NULL;
    int rc = 0;

    if (record->has_last_seen)
        return record->last_seen_us;
    if (read_user(s->view, span_text(record->address), &account) != 1)
        return 0;
    record->last_seen_us = account->last_seen_us;
    READ_EACH (read_sessions_of, it, s->view, span_text(record->address), &rc) {
        record->last_seen_us = UINT64_MAX;
        break;
    }
    record->has_last_seen = rc == 0;
    return record->last_seen_us;
}

static bool index_is_left_out(const struct directory_index_query *q,
                              const struct index_record *record)
{
    const unsigned kinds = record->login.verifier_kinds;

    return (q->without_roles >> record->login.role & 1U) ||
           (q->lacks_verifiers && (kinds == 0 || !(q->lacks_verifiers & ~kinds))) ||
           (q->without_states &&
            (q->without_states >>
                 directory_login_decide(record->login, record->address, &q->policy).state &
             1U));
}

static const char *index_next_text(const char *text)
{
    return text + strlen(text) + 1;
}

static uint64_t index_rank(const struct directory_index_query *q,
                           const struct index_record *record)
{
    const struct directory_index_facts facts = {
        .address = record->address,
        .ldap_directory = index_next_text(index_next_text(record->address)),
        .flags = record->flags,
        .login = record->login};
    return q->rank(&facts, q->arg);
}

static void index_consider(struct index_search *s, size_t clause, struct index_record *record)
{
    const struct directory_index_query *q = s->query;
    const struct term *term = index_meets_all(record, &q->clauses[clause]);
    struct index_hit hit = {
        .address = record->address, .term = "", .is_descending = q->is_descending};

    if (!term || index_is_left_out(q, record))
        return;
    for (size_t i = 0; i < clause; i++)
        if (index_meets_all(record, &q->clauses[i]))
            return;
    if (index_is_hidden(record->address, s))
        return;
    if (span_compare(span_text(record->address), q->after) <= 0) {
        s->passed++;
        return;
    }
    s->total++;
    if (q->order == DIRECTORY_INDEX_BY_CLAUSE || q->order == DIRECTORY_INDEX_BY_TERM)
        hit.rank = 2 * clause;
    if (q->order == DIRECTORY_INDEX_BY_LAST_SEEN)
        hit.rank = index_last_seen(s, record);
    if (q->order == DIRECTORY_INDEX_BY_RANK)
        hit.rank = index_rank(q, record);
    if (q->order == DIRECTORY_INDEX_BY_NAME) {
        const char *name = index_next_text(record->address);
        hit.term = name[0] ? name : record->address;
    }
    if (q->order == DIRECTORY_INDEX_BY_TERM)
        hit.term = term->text;
    (void)index_add_hit(s, hit);
}

static const struct directory_terms_condition *
index_rarest(const struct directory_index *index, const struct directory_terms_clause *clause)
{
    const struct directory_terms_condition *rarest = NULL;
    size_t least = SIZE_MAX;

    for (const struct directory_terms_condition *c = clause->first; c; c = c->next) {
        size_t size = 0;
        for (size_t i = 0; i < c->count; i++) {
            const struct term_table_range range =
                term_table_find(&index->terms, c->probes[i].text, c->probes[i].is_exact);
            size += term_table_estimate(&range);
        }
        if (size < least && !c->probes[0].is_within) {
            least = size;
            rarest = c;
        }
    }
    return rarest;
}

/* Walks the terms of the rarest condition. A user counts at the term that index_meets() gives,
 * and thus once. */
static void index_walk(const struct directory_index *index, struct index_search *s,
                       size_t clause)
{
    const struct directory_terms_condition *c = index_rarest(index, &s->query->clauses[clause]);

    for (size_t i = 0; c && i < c->count; i++) {
        struct term_table_range range =
            term_table_find(&index->terms, c->probes[i].text, c->probes[i].is_exact);
        for (const struct term *term = NULL; (term = term_table_next(&range));) {
            struct index_record *record = index_record_of(term);
            size_t probe = 0;
            if (term->fields & c->probes[i].fields && !(record->flags & s->query->without) &&
                index_meets(record, c, &probe) == term && probe == i)
                index_consider(s, clause, record);
        }
    }
}

int directory_index_search(const struct statedb_view *view,
                           const struct directory_index_query *query, struct arena *arena,
                           struct directory_index_result *ret_result)
{
    struct directory_index *index = index_of(view);
    const struct read_wall_sides sides = read_wall_sides(view, query->reader);
    struct index_search s = {
        .query = query, .view = view, .arena = arena, .is_walled = read_wall_has_side(&sides)};

    *ret_result = (struct directory_index_result){0};
    if (!index)
        return ERR_CLOSED;
    if (query->order == DIRECTORY_INDEX_BY_CLAUSE)
        s.peers = read_peer_ids(view, arena);
    const uint64_t began_us = monoclock_us();
    rwlock_write(&index->lock);
    const int rc = index_catch_up(index);
    ret_result->waited_us = monoclock_us() - began_us;
    if (query->start < hashmap_count(&index->records) + directory_remote_count(&index->remote))
        s.wanted = query->start + query->max;
    s.capacity = 2 * s.wanted + 1;
    s.hits = mem_zeroed(s.capacity, sizeof(*s.hits));
    for (size_t i = 0; rc == 0 && i < DIRECTORY_INDEX_CLAUSES_MAX; i++)
        index_walk(index, &s, i);
    if (rc == 0)
        index_search_remote(index, &s);
    index_cut(&s);
    ret_result->total = s.total;
    ret_result->passed = s.passed;
    ret_result->count = s.count > query->start ? s.count - query->start : 0;
    ret_result->addresses = arena_zeroed(arena, (ret_result->count + 1) * sizeof(struct span));
    for (size_t i = 0; i < ret_result->count; i++)
        ret_result->addresses[i] =
            arena_copy(arena, span_text(s.hits[query->start + i].address));
    rwlock_leave(&index->lock);
    free(s.hits);
    return rc;
}

static int index_compare_spans(const void *one, const void *other)
{
    return span_compare(*(const struct span *)one, *(const struct span *)other);
}

int directory_index_namesakes(const struct statedb_view *view, struct arena *arena,
                              struct directory_index_result *ret_result)
{
    CLEANUP(hashmap_done) struct hashmap found = {0};
    struct directory_index *index = index_of(view);
    struct span key;

    *ret_result = (struct directory_index_result){0};
    if (!index)
        return ERR_CLOSED;
    rwlock_write(&index->lock);
    const int rc = index_catch_up(index);
    for (size_t at = 0; hashmap_next(&index->shared_stems, &at, &key, NULL);) {
        struct term_table_range range =
            term_table_find(&index->terms, arena_text(arena, key), true);
        const struct term *first = index_next_stem(&range);
        for (const struct term *term = NULL; first && (term = index_next_stem(&range));) {
            (void)hashmap_set(&found, span_text(index_record_of(first)->address), index);
            (void)hashmap_set(&found, span_text(index_record_of(term)->address), index);
        }
    }
    rwlock_leave(&index->lock);
    ret_result->addresses = arena_zeroed(arena, (hashmap_count(&found) + 1) * sizeof(key));
    for (size_t at = 0; hashmap_next(&found, &at, &key, NULL);)
        ret_result->addresses[ret_result->count++] = arena_copy(arena, key);
    qsort(ret_result->addresses, ret_result->count, sizeof(key), index_compare_spans);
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
