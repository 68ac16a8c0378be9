/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/admin_crossing.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "admin/users/admin_room.h"
#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/csv.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/wall.rpc.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read_crossing.h"
#include "replication/replica.h"

enum { CROSSINGS_PAGE_MAX = 1000, CROSSINGS_POLL_MS = 1000 };

/* ---- Reading ---------------------------------------------------------------------------- */

static Admin__Crossing *crossings_describe(struct rpc_call *call, const Store__CrossingRow *row)
{
    Admin__Crossing *crossing = RPC_MESSAGE_NEW(&call->arena, admin__crossing);

    crossing->id = row->id;
    crossing->room = rpc_call_text(call, row->room);
    crossing->user = rpc_call_text(call, row->user);
    crossing->account = rpc_call_text(call, row->account);
    crossing->walls = arena_zeroed(&call->arena, (row->n_walls + 1) * sizeof(char *));
    for (; crossing->n_walls < row->n_walls; crossing->n_walls++)
        crossing->walls[crossing->n_walls] = rpc_call_text(call, row->walls[crossing->n_walls]);
    crossing->reason = rpc_call_text(call, row->reason);
    crossing->officer = rpc_call_text(call, row->officer);
    crossing->since_us = row->since_us;
    crossing->until_us = row->until_us;
    crossing->ended_us = row->ended_us;
    crossing->revoker = rpc_call_text(call, row->revoker);
    crossing->state = UNCONST("active");
    if (row->ended_us)
        crossing->state = UNCONST(row->ended_us == row->until_us ? "expired" : "revoked");
    return crossing;
}

struct crossings_page {
    struct rpc_call *call;
    const char *room; /* NULL: any */
    uint64_t after;
    size_t max;
    Admin__CrossingList list;
};

/* Returns false once the page is full. */
static bool crossings_take(struct crossings_page *page, const Store__CrossingRow *row)
{
    Admin__CrossingList *list = &page->list;

    if (page->room && strcmp(row->room, page->room) != 0)
        return true;
    if (list->n_crossings == page->max) {
        list->next_page_token =
            arena_printf(&page->call->arena, "%" PRIu64, list->crossings[page->max - 1]->id);
        return false;
    }
    list->crossings[list->n_crossings++] = crossings_describe(page->call, row);
    return true;
}

static int crossings_id_order(const void *one, const void *other)
{
    const uint64_t *a = one, *b = other;
    return (*a > *b) - (*a < *b);
}

static int crossings_read_active(struct crossings_page *page)
{
    const struct statedb_view *view = services_context_view(page->call);
    uint64_t *ids = arena_zeroed(&page->call->arena, READ_CROSSING_MAX * sizeof(*ids));
    size_t count = 0;
    int rc = 0;

    READ_EACH (read_crossing_active, it, view, &rc)
        if (it.id > page->after && count < READ_CROSSING_MAX)
            ids[count++] = it.id;
    qsort(ids, count, sizeof(*ids), crossings_id_order);
    for (size_t i = 0; rc >= 0 && i < count; i++) {
        READ_OWNED Store__CrossingRow *row = NULL;
        rc = read_crossing(view, ids[i], &row);
        if (rc == 1 && !crossings_take(page, row))
            break;
    }
    return rc;
}

/* Returns false after failing the call. */
static bool crossings_read(struct rpc_call *call, const Admin__ListCrossingsRequest *request,
                           bool with_ended, Admin__CrossingList *ret_list)
{
    struct crossings_page page = {
        .call = call,
        .max = object_rpc_page_size(request->page_size, CROSSINGS_PAGE_MAX),
        .list = ADMIN__CROSSING_LIST__INIT};
    int rc = 0;

    if (!services_context_has_users(call))
        return false;
    if (request->page_token[0] &&
        decimal_u64(span_text(request->page_token), &page.after) < 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "page_token is not valid");
        return false;
    }
    page.room = request->room[0] ? admin_room_address(call, request->room) : NULL;
    if (request->room[0] && !page.room)
        return false;
    page.list.crossings = arena_zeroed(&call->arena, page.max * sizeof(void *));
    if (with_ended) {
        READ_EACH (read_crossing_all, it, services_context_view(call), page.after, &rc)
            if (!crossings_take(&page, it.row))
                break;
    } else {
        rc = crossings_read_active(&page);
    }
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    *ret_list = page.list;
    return rc >= 0;
}

static void crossings_list(struct rpc_call *call, const Admin__ListCrossingsRequest *request)
{
    Admin__CrossingList list;

    if (crossings_read(call, request, request->with_ended, &list))
        rpc_call_finish(call, &list.base);
}

static struct span crossings_time(uint64_t us, char text[UTC_TIME_SIZE])
{
    return span_text(us ? utc_time_format(us, UTC_TIME_RFC3339, text) : "");
}

static void crossings_write(const Admin__Crossing *c, struct arena *arena, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf walls = {0};
    char since[UTC_TIME_SIZE], until[UTC_TIME_SIZE], ended[UTC_TIME_SIZE];

    for (size_t i = 0; i < c->n_walls; i++)
        strbuf_printf(&walls, "%s%s", i ? " " : "", c->walls[i]);
    const struct span fields[] = {decimal_text(arena, c->id),
                                  span_text(c->room),
                                  span_text(c->user),
                                  span_text(c->account),
                                  walls.size ? strbuf_span(&walls) : SPAN(""),
                                  span_text(c->reason),
                                  span_text(c->officer),
                                  crossings_time(c->since_us, since),
                                  crossings_time(c->until_us, until),
                                  crossings_time(c->ended_us, ended),
                                  span_text(c->revoker),
                                  span_text(c->state)};
    csv_write_record(out, fields, COUNT_OF(fields));
}

static void crossings_export(struct rpc_call *call, const Admin__ListCrossingsRequest *request)
{
    const struct span header[] = {SPAN("id"),      SPAN("room"),    SPAN("user"),
                                  SPAN("account"), SPAN("walls"),   SPAN("reason"),
                                  SPAN("officer"), SPAN("since"),   SPAN("until"),
                                  SPAN("ended"),   SPAN("revoker"), SPAN("state")};
    Admin__CrossingExport page = ADMIN__CROSSING_EXPORT__INIT;
    CLEANUP(strbuf_done) struct strbuf csv = {0};
    Admin__CrossingList list;

    if (!crossings_read(call, request, true, &list))
        return;
    if (!request->page_token[0])
        csv_write_record(&csv, header, COUNT_OF(header));
    for (size_t i = 0; i < list.n_crossings; i++)
        crossings_write(list.crossings[i], &call->arena, &csv);
    page.csv = csv.size ? csv.data : page.csv;
    page.next_page_token = list.next_page_token;
    rpc_call_finish(call, &page.base);
}

/* ---- Changing --------------------------------------------------------------------------- */

static void crossings_answer(struct rpc_call *call, uint64_t id)
{
    READ_OWNED Store__CrossingRow *row = NULL;

    if (read_crossing(services_context_view(call), id, &row) != 1) {
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the store cannot be read");
        return;
    }
    if (row->user[0])
        rpc_call_note_user(call, rpc_call_text(call, row->user));
    rpc_call_finish(call, &crossings_describe(call, row)->base);
}

static const struct crossings_refusal {
    enum refusal reason;
    enum rpc_status status;
    const char *hint, *text;
} crossings_refusals[] = {
    {REFUSAL_NO_SUCH_ROOM, RPC_STATUS_NOT_FOUND, "presencectl room list",
     "there is no such room"},
    {REFUSAL_NO_SUCH_USER, RPC_STATUS_NOT_FOUND, "presencectl user list",
     "there is no such user"},
    {REFUSAL_DUPLICATE, RPC_STATUS_ALREADY_EXISTS, "presencectl crossing list",
     "that is in effect already"},
    {REFUSAL_HOMED_AT_PEER, RPC_STATUS_FAILED_PRECONDITION, NULL,
     "the room, and an insider, must belong to this cluster"},
    {REFUSAL_GUEST, RPC_STATUS_FAILED_PRECONDITION, NULL, "a guest crosses no wall"},
    {REFUSAL_BANNED, RPC_STATUS_FAILED_PRECONDITION, "presencectl room show",
     "the user is banned from the room"},
    {REFUSAL_TOO_MANY_MEMBERS, RPC_STATUS_RESOURCE_EXHAUSTED, NULL,
     "the room has too many members"},
    {REFUSAL_TOO_MANY_CROSSINGS, RPC_STATUS_RESOURCE_EXHAUSTED, "presencectl crossing list",
     "a room has at most 100 insiders at a time, and a cluster 10,000 crossings"},
    {REFUSAL_TOO_OLD, RPC_STATUS_INVALID_ARGUMENT, NULL, "the end date has passed"},
    {REFUSAL_WALLED, RPC_STATUS_FAILED_PRECONDITION, "presencectl check walls",
     "the user is on both sides of a wall"},
    {REFUSAL_NOT_ALLOWED, RPC_STATUS_FAILED_PRECONDITION, "presencectl wall test USER ROOM",
     "no wall keeps the user out of the room"},
    {REFUSAL_WALL_EXEMPTION, RPC_STATUS_FAILED_PRECONDITION, "presencectl room update",
     "only a persistent, moderated room can be exempt"},
};

static void crossings_begun(struct rpc_call *call, const Store__Result *result)
{
    static const struct crossings_refusal malformed = {.status = RPC_STATUS_INVALID_ARGUMENT,
                                                       .text = "the request is not valid"};
    const Store__CrossingRow *wanted = call->user;
    const struct crossings_refusal *refusal = &malformed;

    if (result->outcome == STORE__RESULT__OUTCOME__DONE) {
        crossings_answer(call, result->number);
        return;
    }
    for (size_t i = 0; i < COUNT_OF(crossings_refusals); i++)
        if (crossings_refusals[i].reason == refusal_of(result))
            refusal = &crossings_refusals[i];
    if (wanted->user[0])
        rpc_call_fail(call, refusal->status, refusal->hint, "%s was not admitted to %s: %s",
                      wanted->user, wanted->room, refusal->text);
    else
        rpc_call_fail(call, refusal->status, refusal->hint, "%s was not exempted: %s",
                      wanted->room, refusal->text);
}

/* user: "" for an exemption. */
static void crossings_begin(struct rpc_call *call, const char *user, const char *room,
                            char *reason, uint64_t until_us)
{
    Store__WallChange change = STORE__WALL_CHANGE__INIT;
    Store__CrossingRow *row = RPC_MESSAGE_NEW(&call->arena, store__crossing_row);

    if (!reason[strspn(reason, " \t\r\n")] || strlen(reason) > READ_CROSSING_REASON_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "a reason has 1 to %d bytes",
                      READ_CROSSING_REASON_MAX);
        return;
    }
    row->room = admin_room_address(call, room);
    if (!row->room)
        return;
    row->user = UNCONST(user);
    row->reason = reason;
    row->officer = call->caller.name;
    row->until_us = until_us;
    call->user = change.crossing = row;
    services_propose(call, STORE_COMMAND(WALL_CHANGE, wall_change, &change), crossings_begun);
}

static void crossings_admit(struct rpc_call *call, const Admin__AdmitRequest *request)
{
    const uint64_t now_us = monoclock_wall_us();

    if (request->until_us <= now_us ||
        request->until_us > now_us + (READ_CROSSING_DAYS_MAX * UTC_TIME_DAY_US)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "until_us, the end date, must be within the next %d days",
                      READ_CROSSING_DAYS_MAX);
        return;
    }
    const char *user = directory_account_colleague(call, request->user);
    if (user)
        crossings_begin(call, user, request->room, request->reason, request->until_us);
}

static void crossings_exempt(struct rpc_call *call, const Admin__ExemptRequest *request)
{
    crossings_begin(call, "", request->room, request->reason, 0);
}

static void crossings_revoked(struct rpc_call *call, const Store__Result *result)
{
    const uint64_t id = RPC_CALL_REQUEST(call, Admin__RevokeCrossingRequest)->id;

    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        crossings_answer(call, id);
    else
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl crossing list",
                      "no crossing %" PRIu64 " is in effect", id);
}

static void crossings_revoke(struct rpc_call *call, const Admin__RevokeCrossingRequest *request)
{
    Store__WallChange change = STORE__WALL_CHANGE__INIT;
    Store__CrossingEnd end = STORE__CROSSING_END__INIT;

    end.id = request->id;
    end.officer = call->caller.name;
    change.end = &end;
    if (request->id == 0)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "presencectl crossing list",
                      "id is required");
    else if (services_context_has_users(call))
        services_propose(call, STORE_COMMAND(WALL_CHANGE, wall_change, &change),
                         crossings_revoked);
}

/* ---- End dates -------------------------------------------------------------------------- */

struct crossings_sweep {
    struct services_context *services;
    struct wheel_timer timer;
    bool is_closed;
};

static void crossings_poll_later(struct crossings_sweep *sweep)
{
    if (!sweep->is_closed)
        loop_timer_after(sweep->services->loop, &sweep->timer, CROSSINGS_POLL_MS);
}

static void crossings_swept(int rc, const Store__Result *result, void *arg)
{
    (void)rc, (void)result; /* the next poll finds what is left */
    crossings_poll_later(arg);
}

static uint64_t crossings_until_due_ms(const struct statedb_view *view)
{
    READ_EACH (read_crossing_active, it, view, NULL)
        return config_watch_until_ms(it.until_us);
    return CONFIG_WATCH_FOREVER;
}

static void crossings_poll(struct wheel_timer *timer, void *arg)
{
    struct crossings_sweep *sweep = arg;
    Store__WallChange change = STORE__WALL_CHANGE__INIT;
    Store__CrossingEnd due = STORE__CROSSING_END__INIT;
    struct replica_status status;

    change.end = &due;
    replica_status(sweep->services->replica, &status);
    const uint64_t within_ms =
        status.is_leader ? crossings_until_due_ms(replica_view(sweep->services->replica))
                         : CONFIG_WATCH_FOREVER;
    if (within_ms == 0)
        services_propose_silent(sweep->services,
                                STORE_COMMAND(WALL_CHANGE, wall_change, &change),
                                crossings_swept, sweep);
    else
        services_watch_await(sweep->services, timer, within_ms);
}

static void *crossings_open(struct services_context *services)
{
    struct crossings_sweep *sweep = mem_zeroed(1, sizeof(*sweep));

    *sweep = (struct crossings_sweep){.services = services,
                                      .timer = {.expired = crossings_poll, .arg = sweep},
                                      .is_closed = services->node->role == NODE_CONFIG_WITNESS};
    crossings_poll_later(sweep);
    return sweep;
}

static void crossings_close(void *state)
{
    struct crossings_sweep *sweep = state;

    sweep->is_closed = true;
    wheel_cancel(loop_wheel(sweep->services->loop), &sweep->timer);
}

static const struct rpc_method crossings_methods[] = {
    ADMIN_METHOD(CrossingService_List, COMPLIANCE, crossings_list),
    ADMIN_METHOD(CrossingService_Export, COMPLIANCE, crossings_export),
    ADMIN_METHOD(CrossingService_Admit, COMPLIANCE, crossings_admit),
    ADMIN_METHOD(CrossingService_Exempt, COMPLIANCE, crossings_exempt),
    ADMIN_METHOD(CrossingService_Revoke, COMPLIANCE, crossings_revoke),
};

const struct services_module admin_crossing_module = {SERVICES_METHODS(crossings_methods),
                                                      .open = crossings_open,
                                                      .close = crossings_close, .free = free};
