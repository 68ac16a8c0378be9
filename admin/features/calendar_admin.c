/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/features/calendar_admin.h"

#include "admin/core/admin_hooks.h"
#include "admin/features/calendar_probe.h"
#include "admin/features/calendar_rules.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/object/object_edit.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/calendar.rpc.h"
#include "proto/rpc/object/kinds_calendar.h"
#include "replication/replica.h"

static void calendar_admin_check_server(struct check_report *c,
                                        const Admin__CalendarServerStatus *s)
{
    if (s->users == 0 && s->at_other_server > 0)
        check_report_add(c, "calendar.poll", CHECK_REPORT_PASS, NULL,
                         "%s: all calendars of its domains are on the other server", s->name);
    else if (s->users == 0)
        check_report_add(c, "calendar.users", CHECK_REPORT_WARN,
                         "presencectl user update USER --calendar-presence",
                         "calendar server %s has no users", s->name);
    else if (s->failing > 0 || s->stale > 0)
        check_report_add(c, "calendar.poll", s->current ? CHECK_REPORT_WARN : CHECK_REPORT_FAIL,
                         "presencectl calendar status",
                         "%s: of %u calendars, %u cannot be read and %u are stale%s%s", s->name,
                         s->users, s->failing, s->stale, s->error[0] ? ": " : "", s->error);
    else if (s->current == 0)
        check_report_add(c, "calendar.poll", CHECK_REPORT_WARN,
                         "check again after the first poll",
                         "%s: none of %u calendars has been read yet", s->name, s->users);
    else
        check_report_add(c, "calendar.poll", CHECK_REPORT_PASS, NULL,
                         "%s: %u of %u calendars are read", s->name, s->current, s->users);
    if (s->incomplete > 0)
        check_report_add(c, "calendar.event", CHECK_REPORT_WARN,
                         "ask the user to correct the event",
                         "%s: calendars with a skipped event: %u, such as %s", s->name,
                         s->incomplete, s->skipped);
    if (s->cycle_seconds > s->poll_seconds)
        check_report_add(c, "calendar.rate", CHECK_REPORT_WARN,
                         "raise the server's requests_per_second or poll_seconds",
                         "%s: reading all calendars takes %u s, but poll_seconds is %u",
                         s->name, s->cycle_seconds, s->poll_seconds);
}

static void calendar_admin_report(const struct calendar_admin_query *query)
{
    for (size_t i = 0; i < query->status.n_servers; i++)
        calendar_admin_check_server(query->check, query->status.servers[i]);
    if (query->status.unassigned_users > 0)
        check_report_add(query->check, "calendar.domain", CHECK_REPORT_WARN,
                         "add their mail domains to a calendar server",
                         "users with calendar_presence but without a calendar server: %u",
                         query->status.unassigned_users);
}

static void calendar_admin_finish(const struct calendar_admin_query *query)
{
    if (query->rc == ERR_NOT_FOUND)
        rpc_call_fail(query->call, RPC_STATUS_FAILED_PRECONDITION, "presencectl calendar list",
                      "no enabled calendar server serves the mail domain of %s",
                      query->address);
    else if (query->rc == ERR_FULL)
        rpc_call_fail(query->call, RPC_STATUS_UNAVAILABLE, "try again later",
                      "the calendar server is throttling or busy");
    else if (query->rc < 0)
        rpc_call_fail(query->call, RPC_STATUS_UNAVAILABLE, "try again in a moment",
                      "this node is starting or stopping, or the calendar server was changed");
    else
        rpc_call_finish(query->call, query->user ? &query->user->base : &query->status.base);
}

static void calendar_admin_discard(struct message *self)
{
    struct calendar_admin_query *query =
        CONTAINER_OF(self, struct calendar_admin_query, message);

    arena_done(&query->arena);
    free(query);
}

static void calendar_admin_answered(struct message *self, void *owner)
{
    const struct calendar_admin_query *query =
        CONTAINER_OF(self, struct calendar_admin_query, message);

    (void)owner;
    if (query->call) {
        calendar_admin_finish(query);
    } else {
        calendar_admin_report(query);
        check_report_release(query->check);
    }
    calendar_admin_discard(self);
}

void calendar_admin_answer(struct calendar_admin_query *query, int rc)
{
    query->rc = rc;
    query->message =
        (struct message){.deliver = calendar_admin_answered, .discard = calendar_admin_discard};
    loop_reply(query->home, &query->message);
}

static void calendar_admin_ask(const struct services_context *services,
                               struct calendar_admin_query fields)
{
    struct calendar_admin_query *query = mem_zeroed(1, sizeof(*query));

    *query = fields;
    query->home = services->loop;
    query->address = arena_text(&query->arena, span_text(fields.address));
    admin__calendar_status__init(&query->status);
    if (!services->hooks->ask_calendar ||
        services->hooks->ask_calendar(query, services->hooks->arg) < 0)
        calendar_admin_answer(query, ERR_CLOSED);
}

static void calendar_admin_get_status(struct rpc_call *call,
                                      const Admin__CalendarStatusRequest *request)
{
    (void)request;
    if (services_context_has_directory(call))
        calendar_admin_ask(services_context_of(call),
                           (struct calendar_admin_query){.call = call});
}

static void calendar_admin_ask_user(struct rpc_call *call,
                                    const Admin__CalendarUserRequest *request, bool is_refresh)
{
    const char *name = request->user;
    const struct services_context *services = services_context_of(call);
    Admin__EndUser *user = NULL;
    struct object_error error;

    if (!services_context_has_directory(call))
        return;
    if (directory_home_local(replica_view(services->replica), span_text(name), &call->arena,
                             &user, &error) != 1)
        object_rpc_fail(call, &error);
    else if (!user->calendar_presence)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl user update USER --calendar-presence",
                      "calendar_presence is off for %s", user->address);
    else if (!directory_user_has_im(user))
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl user show USER --entry",
                      "%s is not enabled for IM and presence", user->address);
    else
        calendar_admin_ask(services, (struct calendar_admin_query){.address = user->address,
                                                                   .is_refresh = is_refresh,
                                                                   .call = call});
}

static void calendar_admin_get_user(struct rpc_call *call,
                                    const Admin__CalendarUserRequest *request)
{
    calendar_admin_ask_user(call, request, false);
}

static void calendar_admin_refresh(struct rpc_call *call,
                                   const Admin__CalendarUserRequest *request)
{
    calendar_admin_ask_user(call, request, true);
}

static void calendar_admin_check(struct check_report *c)
{
    check_report_hold(c);
    calendar_admin_ask(c->services, (struct calendar_admin_query){.check = c});
}

static const struct rpc_method calendar_admin_methods[] = {
    ADMIN_METHOD(CalendarServerService_Test, ADMIN, calendar_probe_test),
    ADMIN_METHOD(CalendarService_GetStatus, VIEWER, calendar_admin_get_status),
    ADMIN_METHOD(CalendarService_GetUser, HELPDESK, calendar_admin_get_user),
    ADMIN_METHOD(CalendarService_Refresh, HELPDESK, calendar_admin_refresh),
};

static const struct object_hooks calendar_admin_hooks[] = {
    {.kind = &kinds_calendar_server, .stage = calendar_rules_stage},
};

static const struct check_report_family calendar_admin_checks[] = {
    {.name = "calendar", .run = calendar_admin_check, .is_on_loop = true},
};

const struct services_module calendar_admin_module = {SERVICES_METHODS(calendar_admin_methods),
                                                      SERVICES_HOOKS(calendar_admin_hooks),
                                                      SERVICES_CHECKS(calendar_admin_checks)};
