/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_user_list.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "cluster/services/directory/directory_index.h"
#include "proto/rpc/object/object_rules.h"

enum { USER_LIST_MAX = 1000 };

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
    void (*walk)(struct axl_call *call);
    int rc;
};

static void user_list_work(struct pool_job *job)
{
    CLEANUP(arena_done) struct arena scratch = {0};
    struct user_list *l = CONTAINER_OF(job, struct user_list, job);
    struct directory_index_result found;

    l->rc = directory_index_search(l->view, &l->query, l->call->arena, &found);
    if (found.total > USER_LIST_MAX) {
        l->then = l->walk;
        return;
    }
    for (size_t i = 0; l->rc >= 0 && i < found.count; i++) {
        struct directory_index_user user;
        arena_reset(&scratch);
        l->rc = directory_index_read(l->view, found.addresses[i], &scratch, &user);
        if (l->rc != 1 || user.peer)
            continue;
        object_rules_clear(&kinds_directory_user, user.entry, OBJECT_SECRET | OBJECT_PASSWORD);
        if (!l->each(l->call, user.entry, &scratch))
            break;
    }
}

static void user_list_worked(struct message *message, void *owner)
{
    const struct user_list *l = CONTAINER_OF(message, struct user_list, job.done);
    (void)owner;
    if (l->rc < 0)
        (void)axl_call_fail(l->call, AXL_FAILED, "the store cannot be read");
    else
        l->then(l->call);
}

/* The pool and the loop end only after the last request was replied to. */
static void user_list_discarded(struct message *message)
{
    (void)message;
    abort();
}

void axl_user_list_find(struct axl_call *call, axl_object_each_fn each,
                        void (*done)(struct axl_call *call),
                        void (*walk)(struct axl_call *call))
{
    const struct xml_node *criteria = xml_node_child(call->arguments, "searchCriteria", NULL);
    struct user_list *l = arena_zeroed(call->arena, sizeof(*l));

    *l = (struct user_list){
        .job = {.done = {.deliver = user_list_worked, .discard = user_list_discarded},
                .work = user_list_work,
                .home = call->context->loop},
        .call = call,
        .view = axl_call_view(call),
        .query = {.without = DIRECTORY_INDEX_REMOTE, .max = USER_LIST_MAX},
        .each = each,
        .then = done,
        .walk = walk};
    for (size_t i = 0; criteria && i < COUNT_OF(user_criteria); i++)
        directory_terms_want_local_like(
            l->query.clauses, user_criteria[i].fields,
            span_text(axl_call_child_text(criteria, user_criteria[i].tag)), call->arena);
    if (!l->query.clauses[0].first)
        walk(call);
    else if (directory_index_submit(l->view, &l->job, span_text(call->inquiry.caller.name)) < 0)
        axl_call_refuse(call, 503, "too many searches are waiting; try again");
}
