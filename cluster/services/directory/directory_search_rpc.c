/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_search_rpc.h"

#include <stdlib.h>

#include "base/util/container_of.h"
#include "base/util/decimal.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/object/object_rpc.h"
#include "replication/replica.h"

enum { SEARCH_PAGE = 100, SEARCH_PAGE_MAX = 1000, SEARCH_ENTRIES_MAX = 200 };

/* In the call's arena. */
struct search_call {
    struct pool_job job;
    struct rpc_call *call;
    const struct statedb_view *view;
    struct directory_index_query query;
    struct directory_index_result result;
    struct arena arena; /* of the index's thread */
    directory_search_rpc_fn found;
    int rc;
};

static void search_call_work(struct pool_job *job)
{
    struct search_call *s = CONTAINER_OF(job, struct search_call, job);
    s->rc = directory_index_search(s->view, &s->query, &s->arena, &s->result);
}

/* Such a list continues after an address, so it skips nobody while users come and go. Other
 * orders continue at a position. */
static bool search_is_by_address(const struct directory_index_query *query)
{
    return query->order == DIRECTORY_INDEX_BY_ADDRESS && !query->is_descending;
}

static void search_call_worked(struct message *message, void *owner)
{
    const struct search_call *s = CONTAINER_OF(message, struct search_call, job.done);
    const struct directory_index_result *found = &s->result;
    const uint64_t end = s->query.start + found->count;
    struct arena arena = s->arena;
    struct span token = SPAN("");
    (void)owner;
    if (found->count > 0 && end < found->total)
        token = search_is_by_address(&s->query) ? found->addresses[found->count - 1]
                                                : decimal_text(&arena, end);
    if (s->rc < 0)
        rpc_call_fail(s->call, rpc_status_of_err(s->rc), NULL, "the store cannot be read");
    else
        s->found(s->call,
                 &(struct directory_search_rpc_page){.addresses = found->addresses,
                                                     .count = found->count,
                                                     .total = found->total + found->passed,
                                                     .next_token = arena_text(&arena, token)});
    arena_done(&arena);
}

/* The loop ends only after the last call. */
static void search_call_discarded(struct message *message)
{
    (void)message;
    abort();
}

static bool search_take_state(struct directory_index_query *query, const char *text)
{
    static const unsigned states[] = {
        LOGIN_REASON_NONE,         LOGIN_REASON_DISABLED,         LOGIN_REASON_LDAP_MISSING,
        LOGIN_REASON_NOT_HOME,     LOGIN_REASON_IM_DISABLED,      LOGIN_REASON_NO_PASSWORD,
        LOGIN_REASON_LDAP_EXPIRED, LOGIN_REASON_SCIM_DISABLED,    LOGIN_REASON_SCIM_DELETED,
        LOGIN_REASON_SSO_ONLY,     DIRECTORY_LOGIN_TELEPHONY_ONLY};
    const uint64_t undecided = UINT64_C(1) << DIRECTORY_LOGIN_TELEPHONY_ONLY;

    if (strcmp(text, "blocked") == 0)
        query->without_states = UINT64_C(1) << LOGIN_REASON_NONE | undecided;
    for (size_t i = 0; i < COUNT_OF(states); i++)
        if (strcmp(text, directory_login_state_name(states[i])) == 0)
            query->without_states = ~(UINT64_C(1) << states[i] |
                                      (states[i] == LOGIN_REASON_NO_PASSWORD ? undecided : 0));
    return !text[0] || query->without_states;
}

static bool search_take_role(struct directory_index_query *query, const char *text)
{
    const enum rpc_role role = rpc_table_role_parse(span_text(text));
    if (strcmp(text, "any") == 0)
        query->without_roles = 1U << RPC_ROLE_UNSET;
    else if (role > RPC_ROLE_ANYONE || strcmp(text, "none") == 0)
        query->without_roles = ~(1U << role);
    return !text[0] || query->without_roles;
}

/* Sets the filters, the order and the page. Returns what is wrong with the request, or NULL. */
static const char *search_take(struct directory_index_query *query,
                               const Admin__ListUsersRequest *request)
{
    if (strlen(request->search) > DIRECTORY_TERMS_TEXT_MAX)
        return "the search text is longer than 256 bytes";
    if (!search_take_state(query, request->state))
        return "the state must be active, blocked, disabled, ldap-missing, ldap-expired, "
               "not-home-cluster, im-disabled, no-password, scim-disabled, scim-deleted, "
               "sso-only or telephony-only";
    if (!search_take_role(query, request->role))
        return "the role must be any, none, " RPC_ROLE_NAMES;
    if (strcmp(request->sort, "name") == 0)
        query->order = DIRECTORY_INDEX_BY_NAME;
    else if (strcmp(request->sort, "last-seen") == 0)
        query->order = DIRECTORY_INDEX_BY_LAST_SEEN;
    else if (request->sort[0] && strcmp(request->sort, "address") != 0)
        return "the order must be address, name or last-seen";
    query->is_descending = request->descending;
    query->without = DIRECTORY_INDEX_REMOTE |
                     (request->is_disabled ? DIRECTORY_INDEX_ENABLED : 0U) |
                     (request->is_enabled ? DIRECTORY_INDEX_DISABLED : 0U);
    query->max = !request->page_size ? SEARCH_PAGE : MIN(request->page_size, SEARCH_PAGE_MAX);
    query->after = span_text(search_is_by_address(query) ? request->page_token : "");
    if (!search_is_by_address(query) && request->page_token[0] &&
        decimal_u64(span_text(request->page_token), &query->start) < 0)
        return "the page token is not from a list in this order";
    return NULL;
}

void directory_search_rpc_run(struct rpc_call *call, const struct directory_index_query *query,
                              directory_search_rpc_fn found)
{
    const struct services_context *services = services_context_of(call);
    const struct statedb_view *view = replica_view(services->replica);
    struct search_call *s = arena_zeroed(&call->arena, sizeof(*s));

    *s = (struct search_call){
        .job = {.done = {.deliver = search_call_worked, .discard = search_call_discarded},
                .work = search_call_work,
                .home = services->loop},
        .call = call,
        .view = view,
        .query = *query,
        .found = found};
    if (directory_index_submit(s->view, &s->job, span_text(call->caller.name)) < 0)
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again in a moment",
                      "too many searches are waiting");
}

void directory_search_rpc_find(struct rpc_call *call, const Admin__ListUsersRequest *request,
                               directory_search_rpc_fn found)
{
    struct directory_index_query query = {
        .policy = directory_login_policy(services_context_of(call))};

    const char *wrong = search_take(&query, request);
    if (wrong) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "%s", wrong);
        return;
    }
    if (request->search[0])
        directory_terms_want_text(query.clauses, span_text(request->search), &call->arena);
    else
        directory_terms_want_all(query.clauses, &call->arena);
    for (size_t i = 0; request->prefix[0] && i < DIRECTORY_TERMS_TEXT_CLAUSES; i++)
        if (query.clauses[i].first)
            directory_terms_want_value(&query.clauses[i], DIRECTORY_TERMS_ADDRESS,
                                       span_text(request->prefix), false, &call->arena);
    directory_search_rpc_run(call, &query, found);
}

static void search_entries_found(struct rpc_call *call,
                                 const struct directory_search_rpc_page *page)
{
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    Admin__EndUserList answer = ADMIN__END_USER_LIST__INIT;

    answer.objects = arena_zeroed(&call->arena, (page->count + 1) * sizeof(void *));
    for (size_t i = 0; i < page->count; i++) {
        Admin__EndUser *entry = NULL;
        if (directory_user_by_address(view, page->addresses[i], &call->arena, &entry) == 1)
            answer.objects[answer.n_objects++] =
                object_rpc_public(call, &kinds_directory_user, entry);
    }
    answer.next_page_token = page->next_token;
    rpc_call_finish(call, &answer.base);
}

void directory_search_rpc_entries(struct rpc_call *call)
{
    const Admin__ListObjectsRequest *request =
        RPC_CALL_REQUEST(call, Admin__ListObjectsRequest);
    Admin__ListUsersRequest users = ADMIN__LIST_USERS_REQUEST__INIT;

    users.page_size = MIN(request->page_size, SEARCH_ENTRIES_MAX);
    users.page_token = request->page_token;
    users.prefix = request->prefix;
    users.search = request->search;
    directory_search_rpc_find(call, &users, search_entries_found);
}
