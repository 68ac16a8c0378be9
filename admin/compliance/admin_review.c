/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/admin_review.h"

#include <inttypes.h>
#include <string.h>

#include "admin/compliance/compliance_work.h"
#include "admin/compliance/review_context.h"
#include "admin/compliance/review_copy.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/decimal.h"
#include "base/util/macros.h"
#include "base/util/utf8.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "presenced/admin/v1/review.rpc.h"
#include "proto/archive/rule_match.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read_review.h"

enum { REVIEW_PAGE_MAX = 200, REVIEW_EXCERPT_MAX = 200 };

static void review_fail_unreadable(struct rpc_call *call, int rc)
{
    rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
}

static struct review_context review_context_of(struct rpc_call *call, uint64_t id,
                                               const Store__ReviewRow *row)
{
    return (struct review_context){
        .view = services_context_view(call), .arena = &call->arena, .id = id, .row = row};
}

static char *review_bare(struct rpc_call *call, const char *address)
{
    return arena_text(&call->arena, address_bare_of(span_text(address)));
}

/* Without the review's own copy, it is the archive's text. */
static int review_add_text(struct rpc_call *call, const struct review_context *of, size_t most,
                           Admin__Review *review)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct review_context c = *of;
    struct span payload = span_of(c.row->body.data, c.row->body.len);
    struct cluster_settings settings;
    int rc = 0;

    c.arena = &arena;
    cluster_settings_get(&settings, c.view);
    const bool is_shown =
        !c.row->closed_us &&
        review_copy_state(c.view, settings.archive_days, c.id, c.row) == REVIEW_COPY_SHOWN;
    if (is_shown)
        review->comment = rpc_call_text(call, c.row->comment);
    if (!is_shown || payload.size == 0)
        rc = review_context_archived(&c, &payload);
    const struct rule_match_text text = rule_match_text_of_payload(payload, &arena);
    review->has_text = payload.size > 0;
    review->text = arena_printf(&call->arena, "%s%.*s", text.is_encrypted ? "(encrypted) " : "",
                                SPAN_ARG(utf8_cut(text.text, most)));
    utf8_repair(review->text);
    return rc;
}

static Admin__Review *review_describe(struct rpc_call *call, uint64_t id,
                                      const Store__ReviewRow *row)
{
    Admin__Review *review = RPC_MESSAGE_NEW(&call->arena, admin__review);
    const char *closed = row->is_removed ? "removed" : "closed";

    review->id = id;
    review->state = UNCONST(row->closed_us ? closed : "open");
    review->what = rpc_call_text(call, row->what);
    review->time_us = row->sent_us;
    review->from = review_bare(call, row->from);
    review->to = rpc_call_text(call, row->to);
    if (!row->room[0])
        review->to = review_bare(call, row->to);
    review->room = rpc_call_text(call, row->room);
    review->rules = rpc_call_text(call, row->rules);
    review->reporter = rpc_call_text(call, row->reporter);
    review->is_removable = !row->closed_us && strcmp(row->what, READ_REVIEW_MESSAGE) == 0;
    review->closed_us = row->closed_us;
    review->closed_by = rpc_call_text(call, row->closed_by);
    review->note = rpc_call_text(call, row->note);
    return review;
}

static void review_list(struct rpc_call *call, const Admin__ListReviewsRequest *request)
{
    const struct statedb_view *view = services_context_view(call);
    const size_t most = request->page_size ? MIN(request->page_size, (uint32_t)REVIEW_PAGE_MAX)
                                           : REVIEW_PAGE_MAX;
    Admin__ReviewList list = ADMIN__REVIEW_LIST__INIT;
    Store__ReviewCountsRow counts;
    uint64_t after = 0;
    int rc = 0;

    if (request->page_token[0] &&
        (decimal_u64(span_text(request->page_token), &after) < 0 || after == UINT64_MAX)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "the page token is not valid");
        return;
    }
    int failure = read_review_counts(view, &counts);
    list.reviews = arena_zeroed(&call->arena, most * sizeof(void *));
    READ_EACH (read_review_list, it, view,
               request->closed ? KEYSPACE_REVIEW_CLOSED : KEYSPACE_REVIEW_OPEN, after, &rc) {
        if (failure < 0 || list.n_reviews == most) {
            list.next_page_token = arena_text(&call->arena, decimal_text(&call->arena, after));
            break;
        }
        const struct review_context c = review_context_of(call, it.id, it.row);
        list.reviews[list.n_reviews] = review_describe(call, it.id, it.row);
        failure = review_add_text(call, &c, REVIEW_EXCERPT_MAX, list.reviews[list.n_reviews++]);
        after = it.id;
    }
    list.open_count = counts.open;
    list.omitted_count = counts.omitted;
    if (MIN(rc, failure) < 0)
        review_fail_unreadable(call, MIN(rc, failure));
    else
        rpc_call_finish(call, &list.base);
}

/* NULL: the call has failed. */
static Store__ReviewRow *review_read(struct rpc_call *call, uint64_t id)
{
    Store__ReviewRow *row = NULL;
    const int rc = read_review(services_context_view(call), id, &row);

    if (rc < 0)
        review_fail_unreadable(call, rc);
    else if (rc == 0)
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl review list",
                      "there is no review %" PRIu64, id);
    return row;
}

static void review_get(struct rpc_call *call, const Admin__GetReviewRequest *request)
{
    READ_OWNED Store__ReviewRow *row = review_read(call, request->id);

    if (!row)
        return;
    const struct review_context c = review_context_of(call, request->id, row);
    Admin__Review *review = review_describe(call, request->id, row);
    int rc = review_add_text(call, &c, SIZE_MAX, review);
    if (rc == 0)
        rc = review_context_add(&c, review);
    if (rc < 0)
        review_fail_unreadable(call, rc);
    else
        rpc_call_finish(call, &review->base);
}

/* ---- Closing ----------------------------------------------------------------------------- */

static const char *review_refusal(const Store__Result *result)
{
    if (result->outcome == STORE__RESULT__OUTCOME__NOT_FOUND)
        return "the review is closed already";
    if (refusal_of(result) == REFUSAL_HOMED_AT_PEER)
        return "a peer cluster hosts the room; its moderators can remove the message";
    return refusal_of(result) == REFUSAL_NO_SUCH_ROOM ? "the room no longer exists"
                                                      : "the message is no longer stored";
}

static void review_closed(struct rpc_call *call, const Store__Result *result)
{
    const uint64_t id = RPC_CALL_REQUEST(call, Admin__CloseReviewRequest)->id;

    if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl review show", "%s",
                      review_refusal(result));
        return;
    }
    READ_OWNED Store__ReviewRow *row = review_read(call, id);
    if (row)
        rpc_call_finish(call, &review_describe(call, id, row)->base);
}

/* The row of a review that a request ends. NULL: the call has failed. */
static Store__ReviewRow *review_read_ending(struct rpc_call *call,
                                            const Admin__CloseReviewRequest *request)
{
    if (request->note[0] && strlen(request->note) <= READ_REVIEW_NOTE_MAX &&
        utf8_is_valid(span_text(request->note)))
        return review_read(call, request->id);
    rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                  "the note must have 1 to 1,000 bytes of UTF-8");
    return NULL;
}

/* removal may be NULL. */
static void review_propose(struct rpc_call *call, Store__ReviewRemoval *removal)
{
    const Admin__CloseReviewRequest *request =
        RPC_CALL_REQUEST(call, Admin__CloseReviewRequest);
    Store__ReviewChange change = STORE__REVIEW_CHANGE__INIT;

    change.close = request->id;
    change.by = call->caller.name;
    change.note = request->note;
    change.removal = removal;
    services_propose(call, STORE_COMMAND(REVIEW_CHANGE, review_change, &change), review_closed);
}

static void review_close(struct rpc_call *call, const Admin__CloseReviewRequest *request)
{
    READ_OWNED Store__ReviewRow *row = review_read_ending(call, request);

    if (row)
        review_propose(call, NULL);
}

/* The search for the versions of a message. It is in the call's arena. */
struct review_versions {
    struct compliance_work work;
    struct rpc_call *call;
    Store__ReviewRow *row;
    struct review_context context;
    struct arena arena; /* of the work's thread */
    Store__ReviewRemoval removal;
    int rc;
};

static void review_find_versions(struct compliance_work *work)
{
    struct review_versions *v = CONTAINER_OF(work, struct review_versions, work);
    v->rc = review_context_removal(&v->context, &v->removal);
}

static void review_found_versions(struct compliance_work *work)
{
    struct review_versions *v = CONTAINER_OF(work, struct review_versions, work);
    CLEANUP(arena_done) struct arena arena = v->arena; /* v ends with the call */

    read_cursor_release(&v->row);
    if (v->rc < 0)
        review_fail_unreadable(v->call, v->rc);
    else
        review_propose(v->call, &v->removal);
}

static void review_remove(struct rpc_call *call, const Admin__CloseReviewRequest *request)
{
    READ_OWNED Store__ReviewRow *row = review_read_ending(call, request);

    if (!row)
        return;
    if (strcmp(row->what, READ_REVIEW_MESSAGE) != 0) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl review close",
                      "only a message can be removed, and this is a %s", row->what);
        return;
    }
    struct review_versions *v = arena_zeroed(&call->arena, sizeof(*v));
    *v = (struct review_versions){
        .work = {.run = review_find_versions, .done = review_found_versions},
        .call = call,
        .row = row,
        .context = review_context_of(call, request->id, row)};
    v->context.arena = &v->arena;
    if (compliance_work_submit(services_context_of(call), &v->work) == 0)
        row = NULL;
    else
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again, or use another node",
                      "too many searches are waiting on this node");
}

static const struct rpc_method review_methods[] = {
    ADMIN_METHOD_WITH(ReviewService_List, COMPLIANCE, review_list, .reads_messages = true),
    ADMIN_METHOD_WITH(ReviewService_Get, COMPLIANCE, review_get, .reads_messages = true),
    ADMIN_METHOD(ReviewService_Close, COMPLIANCE, review_close),
    ADMIN_METHOD(ReviewService_Remove, COMPLIANCE, review_remove),
};

const struct services_module admin_review_module = {SERVICES_METHODS(review_methods)};
