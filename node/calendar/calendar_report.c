/* SPDX-License-Identifier: Apache-2.0 */
#include "node/calendar/calendar_report.h"

#include "admin/features/calendar_admin.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "node/calendar/calendar_user.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

enum { CALENDAR_FAILURES_MAX = 100 };

static Admin__CalendarUser *calendar_report_user(const struct calendar_user *user,
                                                 const struct calendar_user_status *status,
                                                 struct arena *arena)
{
    Admin__CalendarUser *row = RPC_MESSAGE_NEW(arena, admin__calendar_user);

    row->user = arena_text(arena, span_text(user->address));
    row->mailbox = arena_text(arena, span_text(user->mailbox));
    row->server = arena_text(arena, span_text(user->source->server->name));
    row->state = arena_text(arena, span_text(calendar_user_state_names[status->state]));
    row->until_us = (uint64_t)status->until_s * 1000000;
    if (status->record) {
        row->read_us = (uint64_t)status->record->read_s * 1000000;
        row->error = arena_text(arena, span_text(status->record->error));
        row->skipped = arena_text(arena, span_text(status->record->skipped));
    }
    return row;
}

static Admin__CalendarServerStatus *calendar_report_server(const struct calendar_source *source,
                                                           struct calendar_admin_query *query)
{
    const Admin__CalendarServer *server = source->server;
    const size_t batch = source->protocol->mailboxes_max;
    Admin__CalendarStatus *all = &query->status;
    Admin__CalendarServerStatus *row =
        RPC_MESSAGE_NEW(&query->arena, admin__calendar_server_status);
    CLEANUP(strbuf_done) struct strbuf error = {0};
    int64_t error_s = 0;
    void *value = NULL;

    for (size_t at = 0; hashmap_next(&source->context->users, &at, NULL, &value);) {
        const struct calendar_user *user = value;
        row->at_other_server += user->other == source;
        if (user->source != source)
            continue;
        CLEANUP(calendar_user_status_done)
        struct calendar_user_status status = calendar_user_status(user);
        row->users++;
        row->pending += status.state == CALENDAR_PENDING;
        row->stale += status.state == CALENDAR_STALE;
        row->in_meeting += status.state == CALENDAR_MEETING;
        if (status.record && status.record->skipped[0] && row->incomplete++ == 0) {
            row->skipped =
                arena_printf(&query->arena, "%s: %s", user->address, status.record->skipped);
        }
        if (!status.record || !status.record->error[0])
            continue;
        row->failing++;
        if (status.record->polled_s >= error_s) {
            error_s = status.record->polled_s;
            strbuf_clear(&error);
            strbuf_add_text(&error, status.record->error);
        }
        if (all->n_failures < CALENDAR_FAILURES_MAX)
            all->failures[all->n_failures++] =
                calendar_report_user(user, &status, &query->arena);
    }
    row->name = arena_text(&query->arena, span_text(server->name));
    row->type = arena_text(&query->arena, span_text(server->type));
    if (error.size)
        row->error = arena_text(&query->arena, strbuf_span(&error));
    row->current = row->users - row->pending - row->stale;
    row->poll_seconds = server->poll_seconds;
    row->cycle_seconds =
        (uint32_t)((row->users + batch - 1) / batch * source->protocol->requests_min /
                   server->requests_per_second);
    return row;
}

static void calendar_report_status(const struct calendar_context *context,
                                   struct calendar_admin_query *query)
{
    Admin__CalendarStatus *all = &query->status;
    size_t count = 0;

    for (const struct calendar_source *source = context->sources; source; source = source->next)
        count++;
    all->servers = arena_zeroed(&query->arena, count * sizeof(void *));
    all->failures = arena_zeroed(&query->arena, CALENDAR_FAILURES_MAX * sizeof(void *));
    all->unassigned_users = (uint32_t)context->unassigned_count;
    for (const struct calendar_source *source = context->sources; source; source = source->next)
        all->servers[all->n_servers++] = calendar_report_server(source, query);
}

void calendar_report_answer(const struct calendar_context *context,
                            struct calendar_admin_query *query)
{
    const struct calendar_user *user =
        query->address ? hashmap_find(&context->users, span_text(query->address)) : NULL;

    if (!query->address) {
        calendar_report_status(context, query);
    } else if (user && user->source) {
        CLEANUP(calendar_user_status_done)
        struct calendar_user_status status = calendar_user_status(user);
        query->user = calendar_report_user(user, &status, &query->arena);
    }
    calendar_admin_answer(query, query->address && !query->user ? ERR_NOT_FOUND : 0);
}
