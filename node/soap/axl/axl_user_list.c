/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_user_list.h"

#include <stdlib.h>
#include <string.h>

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "cluster/services/directory/directory_index.h"
#include "node/soap/axl/axl_record.h"
#include "proto/rpc/object/object_rules.h"

enum {
    USER_LIST_STEP = 250, /* users that are read before other searches get their turn */
    USER_LIST_GROWTH = 8, /* from one search's addresses to the next one's */
};

static const struct {
    const char *tag;
    uint32_t fields;
} user_criteria[] = {
    {"firstName", DIRECTORY_TERMS_FIRST},    {"lastName", DIRECTORY_TERMS_LAST},
    {"userid", DIRECTORY_TERMS_ID},          {"mailid", DIRECTORY_TERMS_MAIL},
    {"directoryUri", DIRECTORY_TERMS_URI},   {"telephoneNumber", DIRECTORY_TERMS_PHONE},
    {"mobileNumber", DIRECTORY_TERMS_PHONE}, {"homeNumber", DIRECTORY_TERMS_PHONE},
    {"pagerNumber", DIRECTORY_TERMS_PAGER},
};

/* While the index's thread works on it, that thread owns the call. */
struct user_list {
    struct pool_job job;
    struct axl_call *call;
    const struct statedb_view *view;
    struct directory_index_query query;
    axl_object_each_fn each;
    void (*then)(struct axl_call *call);
    struct directory_index_result found;
    size_t position; /* in `found` */
    bool is_over;
    int rc;
};

static void user_list_search(struct user_list *l)
{
    if (l->found.count > 0) {
        l->query.after = l->found.addresses[l->found.count - 1];
        l->query.start = 0;
        l->query.max *= USER_LIST_GROWTH;
    }
    l->position = 0;
    l->rc = directory_index_search(l->view, &l->query, l->call->arena, &l->found);
}

static void user_list_work(struct pool_job *job)
{
    CLEANUP(arena_done) struct arena scratch = {0};
    struct user_list *l = CONTAINER_OF(job, struct user_list, job);

    if (l->position == l->found.count)
        user_list_search(l);
    for (size_t n = 0;
         l->rc >= 0 && !l->is_over && n < USER_LIST_STEP && l->position < l->found.count; n++) {
        struct directory_index_user user;
        arena_reset(&scratch);
        l->rc =
            directory_index_read(l->view, l->found.addresses[l->position++], &scratch, &user);
        if (l->rc != 1 || user.peer)
            continue;
        object_rules_clear(&kinds_directory_user, user.entry, OBJECT_SECRET | OBJECT_PASSWORD);
        l->is_over = !l->each(l->call, user.entry, &scratch);
    }
    l->is_over |= l->query.start + l->position >= l->found.total;
}

static void user_list_submit(struct user_list *l)
{
    if (directory_index_submit(l->view, &l->job, span_text(l->call->inquiry.caller.name)) < 0)
        axl_call_refuse(l->call, 503, "too many searches are waiting; try again");
}

static void user_list_worked(struct message *message, void *owner)
{
    struct user_list *l = CONTAINER_OF(message, struct user_list, job.done);
    (void)owner;
    if (l->rc < 0)
        (void)axl_call_fail(l->call, AXL_FAILED, "the store cannot be read");
    else if (l->is_over)
        l->then(l->call);
    else
        user_list_submit(l);
}

/* The pool and the loop end only after the last request was replied to. */
static void user_list_discarded(struct message *message)
{
    (void)message;
    abort();
}

static bool user_list_matches_all(const struct xml_node *criteria)
{
    for (const struct xml_node *c = criteria ? xml_node_child(criteria, NULL, NULL) : NULL; c;
         c = xml_node_next(c, NULL, NULL))
        if (axl_call_text(c)[strspn(axl_call_text(c), "%")])
            return false;
    return true;
}

void axl_user_list_find(struct axl_list *list, axl_object_each_fn each,
                        void (*done)(struct axl_call *call))
{
    struct axl_call *call = list->call;
    const struct xml_node *criteria = xml_node_child(call->arguments, "searchCriteria", NULL);
    struct user_list *l = arena_zeroed(call->arena, sizeof(*l));

    *l = (struct user_list){
        .job = {.done = {.deliver = user_list_worked, .discard = user_list_discarded},
                .work = user_list_work,
                .home = call->context->loop},
        .call = call,
        .view = axl_call_view(call),
        .query = {.without = DIRECTORY_INDEX_REMOTE, .max = USER_LIST_STEP},
        .each = each,
        .then = done};
    for (size_t i = 0; criteria && i < COUNT_OF(user_criteria); i++)
        directory_terms_want_local_like(
            l->query.clauses, user_criteria[i].fields,
            span_text(axl_call_child_text(criteria, user_criteria[i].tag)), call->arena);
    if (!l->query.clauses[0].first)
        directory_terms_want_all(l->query.clauses, call->arena);
    if (user_list_matches_all(criteria)) {
        l->query.start = list->skip;
        list->skip = 0;
    }
    user_list_submit(l);
}
