/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/uds/uds_search.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/decimal.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/peering/peer_user.h"
#include "proto/http/http_params.h"
#include "proto/xml/xml_document.h"
#include "replication/read/read_wall.h"

enum { UDS_PAGE_DEFAULT = 64, UDS_PAGE_MAX = 500 };

enum uds_match { UDS_PREFIX, UDS_WORDS, UDS_DIGITS, UDS_LAST_DIGITS };

/* Users who match in the parameter's own fields come before those who match only in the wider
 * ones, or in another form of a number. */
static const struct uds_filter {
    const char *parameter;
    enum uds_match match;
    uint32_t fields, wider;
} uds_filters[] = {
    {"name", UDS_WORDS, DIRECTORY_TERMS_ENTRY_NAME, DIRECTORY_TERMS_ANY_NAME},
    {"first", UDS_WORDS, DIRECTORY_TERMS_FIRST_WORD, 0},
    {"last", UDS_WORDS, DIRECTORY_TERMS_LAST_WORD, 0},
    {"displayname", UDS_WORDS, DIRECTORY_TERMS_DISPLAY_WORD, DIRECTORY_TERMS_DISPLAY_PART},
    {"username", UDS_PREFIX, DIRECTORY_TERMS_ID, 0},
    {"email", UDS_PREFIX, DIRECTORY_TERMS_MAIL | DIRECTORY_TERMS_URI, DIRECTORY_TERMS_ADDRESS},
    {"number", UDS_DIGITS, DIRECTORY_TERMS_PHONE, 0},
    {"numberlast", UDS_LAST_DIGITS, DIRECTORY_TERMS_PHONE_REVERSED, 0},
};

/* While the index's thread works on it, that thread owns the call. */
struct uds_query {
    struct pool_job job;
    struct uds_call *call;
    struct directory_index_query search;
    const struct xml_node *wanted; /* the request of a lookup */
    uint64_t start, max, returned, total;
    struct xml_builder users;
    int rc;
};

/* ---- On the index's thread -------------------------------------------------------------- */

static void uds_add_user(struct uds_query *q, const Admin__EndUser *user)
{
    if (user->disabled)
        return;
    q->returned++;
    xml_builder_open(&q->users, "user");
    xml_builder_attr(&q->users, "uri", uds_call_user_url(q->call, user, ""));
    uds_call_write_user(&q->users, user);
    xml_builder_close(&q->users);
}

static void uds_find_users(struct pool_job *job)
{
    CLEANUP(arena_done) struct arena scratch = {0};
    struct uds_query *q = CONTAINER_OF(job, struct uds_query, job);
    struct directory_index_result found;

    q->rc = directory_index_search(q->call->view, &q->search, q->call->arena, &found);
    q->total = found.total;
    for (size_t i = 0; q->rc >= 0 && i < found.count; i++) {
        struct directory_index_user user;
        q->rc = directory_index_read(q->call->view, found.addresses[i], &scratch, &user);
        if (q->rc == 1)
            uds_add_user(q, user.entry);
        arena_reset(&scratch);
    }
}

/* Each child of the root is a name, or an element that holds one. */
static void uds_look_up_users(struct pool_job *job)
{
    struct uds_query *q = CONTAINER_OF(job, struct uds_query, job);
    for (const struct xml_node *entry = xml_node_child(q->wanted, NULL, NULL);
         entry && q->rc >= 0; entry = xml_node_next(entry, NULL, NULL)) {
        CLEANUP(arena_done) struct arena arena = {0};
        const struct xml_node *inner = xml_node_child(entry, NULL, NULL);
        const struct span name = xml_node_text(inner ? inner : entry, &arena);
        struct directory_home home;
        q->rc = directory_home_find(q->call->view, name, &arena, &home);
        if (q->rc > 0 && !read_wall_separates(q->call->view, span_text(q->call->login),
                                              span_text(home.address)))
            uds_add_user(q, home.user ? home.user : peer_user_of_entry(home.entry, &arena));
    }
    q->total = q->returned;
}

/* ---- Requests --------------------------------------------------------------------------- */

static void uds_query_done(struct message *message, void *owner)
{
    struct uds_query *q = CONTAINER_OF(message, struct uds_query, job.done);
    struct uds_call *call = q->call;
    (void)owner;
    uds_call_begin(call, "users");
    xml_builder_attr_number(&call->out, "start", q->start);
    xml_builder_attr_number(&call->out, "requestedCount", q->max);
    xml_builder_attr_number(&call->out, "returnedCount", q->returned);
    xml_builder_attr_number(&call->out, "totalCount", q->total);
    xml_builder_raw(&call->out, xml_builder_finish(&q->users));
    xml_builder_done(&q->users);
    if (q->rc < 0)
        uds_call_fail_store(call);
    else
        uds_call_finish(call);
}

/* The pool and the loop end only after the last request was replied to. */
static void uds_query_discarded(struct message *message)
{
    (void)message;
    abort();
}

static void uds_submit(struct uds_call *call, struct uds_query *q,
                       void (*work)(struct pool_job *job))
{
    q->call = call;
    q->job =
        (struct pool_job){.done = {.deliver = uds_query_done, .discard = uds_query_discarded},
                          .work = work,
                          .home = call->context->loop};
    if (directory_index_submit(call->view, &q->job, call->caller) < 0)
        uds_call_fail(call, 503, "too many searches are waiting; try again");
}

static bool uds_read_number(struct uds_call *call, const char *parameter, uint64_t *number)
{
    struct span text;
    const int rc =
        http_params_find(call->request->message.query, parameter, call->arena, &text);
    return rc == 0 || (rc == 1 && (text.size == 0 || decimal_u64(text, number) == 0));
}

/* Adds a parameter to two clauses: one for its own fields, and one for the wider search. */
static void uds_want(struct directory_terms_clause *clauses, const struct uds_filter *filter,
                     struct span term, struct arena *arena)
{
    const uint32_t wider = filter->fields | filter->wider;
    struct search_words words = {0};

    if (filter->match == UDS_PREFIX) {
        directory_terms_want_value(&clauses[0], filter->fields, term, false, arena);
        directory_terms_want_value(&clauses[1], wider, term, false, arena);
    } else if (filter->match == UDS_WORDS) {
        search_words_add(&words, term, arena);
        directory_terms_want_words(&clauses[0], filter->fields, &words, arena);
        directory_terms_want_words(&clauses[1], wider, &words, arena);
    } else {
        directory_terms_want_digits(&clauses[0], filter->fields, term, arena);
        directory_terms_want_number(&clauses[1],
                                    filter->match == UDS_DIGITS ? DIRECTORY_TERMS_BEGINNING
                                                                : DIRECTORY_TERMS_END,
                                    term, arena);
    }
}

void uds_search_users(struct uds_call *call)
{
    struct uds_query *q = arena_zeroed(call->arena, sizeof(*q));
    q->max = UDS_PAGE_DEFAULT;
    if (!uds_read_number(call, "start", &q->start) || !uds_read_number(call, "max", &q->max)) {
        uds_call_fail(call, 400, "start and max must be non-negative integers");
        return;
    }
    q->max = MIN(q->max, UDS_PAGE_MAX);
    q->search = (struct directory_index_query){
        .without = DIRECTORY_INDEX_DISABLED | (call->login ? 0U : DIRECTORY_INDEX_NEEDS_LOGIN),
        .reader = span_text(call->login ? call->login : ""),
        .order = DIRECTORY_INDEX_BY_CLAUSE,
        .start = q->start,
        .max = q->max};
    for (size_t i = 0; i < COUNT_OF(uds_filters); i++) {
        struct span term = SPAN_NONE;
        if (http_params_find(call->request->message.query, uds_filters[i].parameter,
                             call->arena, &term) < 0 ||
            term.size > DIRECTORY_TERMS_TEXT_MAX) {
            uds_call_fail(call, 400, "a search term is repeated, not UTF-8, or over 256 bytes");
            return;
        }
        if (term.size > 0)
            uds_want(q->search.clauses, &uds_filters[i], term, call->arena);
    }
    if (!q->search.clauses[0].first)
        directory_terms_want_all(q->search.clauses, call->arena);
    uds_submit(call, q, uds_find_users);
}

void uds_search_resolve(struct uds_call *call)
{
    struct uds_query *q = arena_zeroed(call->arena, sizeof(*q));
    struct xml_node *root = NULL;
    const char *error = NULL;
    if (xml_document_parse(strbuf_span(&call->request->message.body), call->arena, &root,
                           &error) < 0) {
        uds_call_fail(call, 400, error);
        return;
    }
    q->wanted = root;
    q->max = xml_node_child_count(root);
    if (q->max > UDS_PAGE_MAX)
        uds_call_fail(call, 400, "at most 500 users can be looked up at once");
    else
        uds_submit(call, q, uds_look_up_users);
}
