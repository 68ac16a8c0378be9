/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_match.h"

#include <stdlib.h>
#include <string.h>

#include "base/util/macros.h"
#include "base/util/mem.h"
#include "cluster/services/directory/directory_record.h"
#include "replication/read/read.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_wall.h"

struct match_hit {
    const char *address;
    const char *term; /* "" unless the order is by term or name */
    uint64_t rank;
    bool is_descending;
    uint64_t peer; /* its place in the list of peers; by term, its ID */
};

struct match_search {
    const struct directory_index_query *query;
    const struct statedb_view *view;
    struct arena *arena;
    const Store__PeerListRow *peers; /* if the order is by clause */
    struct match_hit *hits;
    size_t count, wanted, capacity;
    uint64_t total, passed;
    uint64_t first_visit; /* directory_record.visit for the first clause */
    bool is_walled;       /* the reader is on a side of a wall */
    bool is_cut;          /* hits[wanted - 1] is a bound */
};

static int match_compare(const void *one, const void *other)
{
    const struct match_hit *a = one, *b = other;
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
static void match_cut(struct match_search *s)
{
    qsort(s->hits, s->count, sizeof(*s->hits), match_compare);
    s->is_cut = s->count >= s->wanted;
    if (s->is_cut)
        s->count = s->wanted;
}

/* Returns false if the hit is too far down. */
static bool match_add_hit(struct match_search *s, struct match_hit hit)
{
    if (s->wanted == 0 || (s->is_cut && match_compare(&hit, &s->hits[s->wanted - 1]) > 0))
        return false;
    s->hits[s->count++] = hit;
    if (s->count == s->capacity)
        match_cut(s);
    return true;
}

static bool match_is_hidden(const char *address, void *arg)
{
    const struct match_search *s = arg;
    return s->is_walled && read_wall_separates(s->view, s->query->reader, span_text(address));
}

static bool match_offer_remote(size_t clause, const char *term,
                               const struct term_segment_user *user, void *arg)
{
    struct match_search *s = arg;
    struct match_hit hit = {.address = user->address, .term = "", .rank = (2 * clause) + 1};

    while (s->peers && hit.peer < s->peers->n_ids && s->peers->ids[hit.peer] != user->peer)
        hit.peer++;
    if (s->query->order == DIRECTORY_INDEX_BY_TERM) {
        hit.term = arena_text(s->arena, span_text(term));
        hit.peer = user->peer;
    }
    return match_add_hit(s, hit);
}

static void match_search_remote(const struct directory_table *table, struct match_search *s)
{
    const struct directory_index_query *q = s->query;
    const struct directory_remote_query query = {
        .clauses = q->clauses,
        .clause_count = DIRECTORY_INDEX_CLAUSES_MAX,
        .has_login = !(q->without & DIRECTORY_INDEX_NEEDS_LOGIN),
        .is_by_term = q->order == DIRECTORY_INDEX_BY_TERM,
        .wanted = s->wanted,
        .offer = match_offer_remote,
        .is_hidden = s->is_walled ? match_is_hidden : NULL,
        .arg = s};

    if (!(q->without & DIRECTORY_INDEX_REMOTE))
        s->total += directory_remote_search(&table->remote, &query);
}

static uint64_t match_last_seen(const struct match_search *s, struct directory_record *record)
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

/* The address matters only for the states, while only single sign-on is allowed. */
static bool match_is_left_out(const struct directory_index_query *q,
                              const struct directory_index_facts *facts, const char *address)
{
    const unsigned kinds = facts->login.verifier_kinds;

    return facts->flags & q->without || (q->without_roles >> facts->login.role & 1U) ||
           (q->lacks_verifiers && (kinds == 0 || !(q->lacks_verifiers & ~kinds))) ||
           (q->without_states &&
            (q->without_states >>
                 directory_login_decide(facts->login, address, &q->policy).state &
             1U)) ||
           (q->accepts && !q->accepts(facts, q->arg));
}

/* Whether the address is among the query's first `count` exceptions. */
static bool match_is_excepted(const struct directory_index_query *q, size_t count,
                              const char *address)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(q->except[i], address) == 0)
            return true;
    return false;
}

/* Whether the record meets the clause's other conditions than the one that was walked. */
static bool match_meets_rest(const struct directory_record *record,
                             const struct directory_terms_clause *clause,
                             const struct directory_terms_condition *walked)
{
    for (const struct directory_terms_condition *c = clause->first; c; c = c->next)
        if (c != walked && !directory_record_meets(record, c))
            return false;
    return true;
}

/* Takes a user at the first clause that it meets. term: what meets the first condition, if the
 * order is by term. */
static void match_consider(struct match_search *s, size_t clause,
                           struct directory_record *record, const struct term *term)
{
    const struct directory_index_query *q = s->query;
    struct match_hit hit = {
        .address = record->address, .term = "", .is_descending = q->is_descending};

    if (match_is_left_out(q, &record->class->facts, record->address) ||
        match_is_excepted(q, q->except_count, record->address))
        return;
    if (match_is_hidden(record->address, s))
        return;
    if (q->after.size > 0 && span_compare(span_text(record->address), q->after) <= 0) {
        s->passed++;
        return;
    }
    s->total++;
    if (q->order == DIRECTORY_INDEX_BY_CLAUSE || q->order == DIRECTORY_INDEX_BY_TERM)
        hit.rank = 2 * clause;
    if (q->order == DIRECTORY_INDEX_BY_LAST_SEEN)
        hit.rank = match_last_seen(s, record);
    if (q->order == DIRECTORY_INDEX_BY_NAME) {
        const char *name = directory_record_name(record);
        hit.term = name[0] ? name : record->address;
    }
    if (q->order == DIRECTORY_INDEX_BY_TERM)
        hit.term = term->text;
    (void)match_add_hit(s, hit);
}

static const struct directory_terms_condition *
match_rarest(const struct directory_table *table, const struct directory_terms_clause *clause)
{
    const struct directory_terms_condition *rarest = NULL;
    size_t least = SIZE_MAX;

    for (const struct directory_terms_condition *c = clause->first; c; c = c->next) {
        size_t size = 0;
        for (size_t i = 0; i < c->count; i++) {
            const struct term_table_range range =
                term_table_find(&table->terms, c->probes[i].text, c->probes[i].is_exact);
            size += term_table_estimate(&range);
        }
        if (size < least && !c->probes[0].is_within) {
            least = size;
            rarest = c;
        }
    }
    return rarest;
}

/* Whether a query without a total can end, because the order puts all later clauses behind the
 * hits so far. */
static bool match_has_page(const struct match_search *s)
{
    const struct directory_index_query *q = s->query;

    return q->skips_total && !q->is_descending && s->count >= s->wanted &&
           (q->order == DIRECTORY_INDEX_BY_CLAUSE || q->order == DIRECTORY_INDEX_BY_TERM);
}

/* The same for this term of the clause's first condition, and all higher ones. */
static bool match_is_beyond_page(const struct match_search *s, const struct term *term)
{
    return s->is_cut && s->wanted > 0 && s->query->order == DIRECTORY_INDEX_BY_TERM &&
           match_has_page(s) && strcmp(term->text, s->hits[s->wanted - 1].term) > 0;
}

/* Walks the terms of the rarest condition. A user is visited once in a clause, at the term that
 * directory_record_meets() would give, and not after it has met one. */
static void match_walk(const struct directory_table *table, struct match_search *s,
                       size_t number)
{
    const struct directory_terms_clause *clause = &s->query->clauses[number];
    const struct directory_terms_condition *c = match_rarest(table, clause);
    const bool needs_term = s->query->order == DIRECTORY_INDEX_BY_TERM && c != clause->first;

    for (size_t i = 0; c && i < c->count; i++) {
        struct term_table_range range =
            term_table_find(&table->terms, c->probes[i].text, c->probes[i].is_exact);
        for (const struct term *term = NULL; (term = term_table_next(&range));) {
            struct directory_record *record = directory_record_of(term);
            if (!(term->fields & c->probes[i].fields) ||
                record->visit >= s->first_visit + number ||
                record->class->facts.flags & s->query->without)
                continue;
            if (c == clause->first && i + 1 == c->count && match_is_beyond_page(s, term))
                return;
            record->visit = s->first_visit + number;
            if (!match_meets_rest(record, clause, c))
                continue;
            record->visit = s->first_visit + DIRECTORY_INDEX_CLAUSES_MAX - 1;
            match_consider(s, number, record,
                           needs_term ? directory_record_meets(record, clause->first) : term);
        }
    }
}

/* Whether the facts alone decide who matches, and the addresses in which order. */
static bool match_is_by_class(const struct match_search *s)
{
    const struct directory_index_query *q = s->query;
    const struct directory_terms_condition *c = q->clauses[0].first;

    for (size_t i = 1; i < DIRECTORY_INDEX_CLAUSES_MAX; i++)
        if (q->clauses[i].first)
            return false;
    return c && !c->next && c->count == 1 && c->probes[0].fields == DIRECTORY_TERMS_ANYONE &&
           q->order != DIRECTORY_INDEX_BY_NAME && q->order != DIRECTORY_INDEX_BY_LAST_SEEN &&
           !s->is_walled && !(q->without_states && q->policy.is_sso_only);
}

static void match_class(const struct directory_table *table, struct match_search *s,
                        const struct directory_class *c)
{
    const struct directory_index_query *q = s->query;
    const size_t passed = directory_class_count_until(c, q->after);

    s->passed += passed;
    s->total += c->count - passed;
    for (size_t i = 0; i < q->except_count; i++) {
        const struct span address = span_text(q->except[i]);
        const struct directory_record *record = hashmap_find(&table->records, address);
        if (record && record->class == c && !match_is_excepted(q, i, q->except[i]))
            --*(span_compare(address, q->after) <= 0 ? &s->passed : &s->total);
    }
    for (size_t i = 0; i < MIN(c->count - passed, s->wanted + q->except_count); i++) {
        const struct match_hit hit = {
            .address = c->members[q->is_descending ? c->count - 1 - i : passed + i],
            .term = "",
            .is_descending = q->is_descending};
        if (!match_is_excepted(q, q->except_count, hit.address) && !match_add_hit(s, hit))
            break;
    }
}

static void match_search_local(const struct directory_table *table, struct match_search *s)
{
    void *found = NULL;

    if (!match_is_by_class(s)) {
        for (size_t i = 0; i < DIRECTORY_INDEX_CLAUSES_MAX && !match_has_page(s); i++)
            match_walk(table, s, i);
        return;
    }
    for (size_t at = 0; hashmap_next(&table->classes, &at, NULL, &found);) {
        const struct directory_class *c = found;
        if (!match_is_left_out(s->query, &c->facts, ""))
            match_class(table, s, c);
    }
}

void directory_match_run(struct directory_table *table, const struct statedb_view *view,
                         const struct directory_index_query *query, struct arena *arena,
                         struct directory_index_result *ret_result)
{
    const struct read_wall_sides sides = read_wall_sides(view, query->reader);
    struct match_search s = {
        .query = query, .view = view, .arena = arena, .is_walled = read_wall_has_side(&sides)};

    if (query->order == DIRECTORY_INDEX_BY_CLAUSE)
        s.peers = read_peer_ids(view, arena);
    const size_t user_count =
        hashmap_count(&table->records) + directory_remote_count(&table->remote);
    if (query->start < user_count)
        s.wanted = query->start + MIN(query->max, user_count - query->start);
    s.capacity = (2 * s.wanted) + 1;
    s.hits = mem_zeroed(s.capacity, sizeof(*s.hits));
    s.first_visit = table->last_visit + 1;
    table->last_visit += DIRECTORY_INDEX_CLAUSES_MAX;
    match_search_local(table, &s);
    match_search_remote(table, &s);
    match_cut(&s);
    ret_result->total = s.total;
    ret_result->passed = s.passed;
    ret_result->count = s.count > query->start ? s.count - query->start : 0;
    ret_result->addresses = arena_zeroed(arena, (ret_result->count + 1) * sizeof(struct span));
    for (size_t i = 0; i < ret_result->count; i++)
        ret_result->addresses[i] =
            arena_copy(arena, span_text(s.hits[query->start + i].address));
    free(s.hits);
}
