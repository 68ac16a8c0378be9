/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/uds/uds_search.h"

#include <stdlib.h>
#include <strings.h>

#include "base/event/pool.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/peering/peer_user.h"
#include "proto/auth/search_words.h"
#include "proto/http/http_params.h"
#include "proto/rpc/object/object_value.h"
#include "proto/xml/xml_document.h"

enum { UDS_PAGE_DEFAULT = 64, UDS_PAGE_MAX = 500, UDS_TERM_MAX = 256, UDS_FILTER_FIELDS = 5 };

enum uds_match { UDS_PREFIX, UDS_WORDS, UDS_DIGITS, UDS_LAST_DIGITS };

static const struct uds_filter {
    const char *parameter;
    enum uds_match match;
    const char *fields[UDS_FILTER_FIELDS]; /* any of them may match */
} uds_filters[] = {
    {"name", UDS_WORDS, {"first_name", "last_name", "middle_name", "display_name", "name"}},
    {"first", UDS_WORDS, {"first_name"}},
    {"last", UDS_WORDS, {"last_name"}},
    {"displayname", UDS_WORDS, {"display_name"}},
    {"username", UDS_PREFIX, {"name"}},
    {"email", UDS_PREFIX, {"mail", "directory_uri"}},
    {"number", UDS_DIGITS, {"telephone_number", "mobile_number", "home_number"}},
    {"numberlast", UDS_LAST_DIGITS, {"telephone_number", "mobile_number", "home_number"}},
};
enum { UDS_FILTERS = sizeof(uds_filters) / sizeof(uds_filters[0]) };

/* While a pool thread works on it, that thread owns the call. */
struct uds_query {
    struct pool_job job; /* must be first */
    struct uds_call *call;
    struct span terms[UDS_FILTERS]; /* empty: not given */
    struct search_words words[UDS_FILTERS];
    const struct xml_node *wanted; /* the request of a lookup */
    uint64_t start, max, returned, total;
    struct xml_builder users;
    struct arena scratch;
    int rc;
};

/* ---- Matching, on the pool -------------------------------------------------------------- */

static struct span uds_digits(struct span number, struct arena *arena)
{
    char *digits = arena_zeroed(arena, number.size + 1);
    size_t size = 0;
    for (size_t i = 0; i < number.size; i++)
        if (number.ptr[i] >= '0' && number.ptr[i] <= '9')
            digits[size++] = number.ptr[i];
    return span_of(digits, size);
}

static bool uds_value_matches(enum uds_match match, struct span term, struct span value,
                              struct arena *arena)
{
    if (match == UDS_PREFIX)
        return value.size > 0 && strncasecmp(value.ptr, term.ptr, term.size) == 0;
    const struct span digits = uds_digits(value, arena), wanted = uds_digits(term, arena);
    if (wanted.size == 0 || wanted.size > digits.size)
        return false;
    return span_has_prefix(
        span_from(digits, match == UDS_DIGITS ? 0 : digits.size - wanted.size), wanted);
}

/* Every word of the term must begin a word of the fields. */
static bool uds_words_match(const struct search_words *term, const struct search_words *value)
{
    for (size_t i = 0; i < term->count; i++) {
        size_t k = 0;
        while (k < value->count && !span_has_prefix(value->words[k], term->words[i]))
            k++;
        if (k == value->count)
            return false;
    }
    return term->count > 0;
}

static bool uds_filter_matches(struct uds_query *q, size_t n, const void *user)
{
    const struct uds_filter *filter = &uds_filters[n];
    struct search_words words = {0};
    for (size_t i = 0; i < UDS_FILTER_FIELDS && filter->fields[i]; i++) {
        const struct span value =
            span_text(object_value_text(user, filter->fields[i], 0, NULL));
        if (filter->match == UDS_WORDS)
            search_words_add(&words, value, &q->scratch);
        else if (uds_value_matches(filter->match, q->terms[n], value, &q->scratch))
            return true;
    }
    return filter->match == UDS_WORDS && uds_words_match(&q->words[n], &words);
}

static bool uds_consider_user(const void *object, void *arg)
{
    struct uds_query *q = arg;
    const Presenced__Admin__V1__EndUser *user = object;
    bool is_match = !user->disabled;
    for (size_t i = 0; i < UDS_FILTERS && is_match; i++)
        is_match = q->terms[i].size == 0 || uds_filter_matches(q, i, user);
    if (is_match && q->total++ >= q->start && q->returned < q->max) {
        q->returned++;
        xml_builder_open(&q->users, "user");
        xml_builder_attr(&q->users, "uri", uds_call_user_url(q->call, user, ""));
        uds_call_write_user(&q->users, user);
        xml_builder_close(&q->users);
    }
    arena_reset(&q->scratch);
    return true;
}

static void uds_scan_users(struct pool_job *job)
{
    struct uds_query *q = (struct uds_query *)job;
    q->rc = directory_user_list(q->call->view, SPAN(""), uds_consider_user, q);
    peer_user_list(q->call->view, uds_consider_user, q);
}

/* Each child of the root is a name, or an element that holds one. */
static void uds_look_up_users(struct pool_job *job)
{
    struct uds_query *q = (struct uds_query *)job;
    for (const struct xml_node *entry = xml_node_child(q->wanted, NULL, NULL);
         entry && q->rc >= 0; entry = xml_node_next(entry, NULL, NULL)) {
        CLEANUP(arena_done) struct arena arena = {0};
        const struct xml_node *inner = xml_node_child(entry, NULL, NULL);
        const struct span name = xml_node_text(inner ? inner : entry, &arena);
        Presenced__Admin__V1__EndUser *user = NULL;
        q->rc = name.size > 0 ? directory_user_find(q->call->view, name, &arena, &user) : 0;
        if (q->rc == 1 || (q->rc == 0 && peer_user_find(q->call->view, name, &arena, &user)))
            (void)uds_consider_user(user, q);
    }
}

/* ---- Requests --------------------------------------------------------------------------- */

static void uds_query_done(struct message *message, void *owner)
{
    struct uds_query *q = (struct uds_query *)message;
    struct uds_call *call = q->call;
    (void)owner;
    uds_call_begin(call, "users");
    xml_builder_attr_number(&call->out, "start", q->start);
    xml_builder_attr_number(&call->out, "requestedCount", q->max);
    xml_builder_attr_number(&call->out, "returnedCount", q->returned);
    xml_builder_attr_number(&call->out, "totalCount", q->total);
    xml_builder_raw(&call->out, xml_builder_finish(&q->users));
    xml_builder_done(&q->users);
    arena_done(&q->scratch);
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
    if (pool_submit(call->search_pool, &q->job) < 0)
        uds_call_fail(call, 503, "too many searches are waiting; try again");
}

static bool uds_read_number(struct uds_call *call, const char *parameter, uint64_t *number)
{
    struct span text;
    const int rc =
        http_params_find(call->request->message.query, parameter, call->arena, &text);
    return rc == 0 || (rc == 1 && (text.size == 0 || decimal_u64(text, number) == 0));
}

void uds_search_users(struct uds_call *call)
{
    struct uds_query *q = arena_zeroed(call->arena, sizeof(*q));
    q->max = UDS_PAGE_DEFAULT;
    if (!uds_read_number(call, "start", &q->start) || !uds_read_number(call, "max", &q->max)) {
        uds_call_fail(call, 400, "start and max must be non-negative integers");
        return;
    }
    q->max = q->max < UDS_PAGE_MAX ? q->max : UDS_PAGE_MAX;
    for (size_t i = 0; i < UDS_FILTERS; i++) {
        if (http_params_find(call->request->message.query, uds_filters[i].parameter,
                             call->arena, &q->terms[i]) < 0 ||
            q->terms[i].size > UDS_TERM_MAX) {
            uds_call_fail(call, 400, "a search term is repeated, not UTF-8, or over 256 bytes");
            return;
        }
        if (q->terms[i].size > 0)
            search_words_add(&q->words[i], q->terms[i], call->arena);
    }
    uds_submit(call, q, uds_scan_users);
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
