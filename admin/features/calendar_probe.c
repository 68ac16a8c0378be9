/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/features/calendar_probe.h"

#include <strings.h>

#include "admin/features/calendar_request.h"
#include "base/sys/monoclock.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/http/http_client.h"
#include "cluster/services/object/object_probe.h"
#include "cluster/services/telephony/telephony_sync.h"
#include "proto/calendar/freebusy.h"
#include "proto/rpc/object/kinds_calendar.h"
#include "replication/replica.h"

enum {
    CALENDAR_PROBE_BUDGET_MS = 20000,
    CALENDAR_PROBE_WINDOW_S = 3600,
    CALENDAR_PROBE_USERS_MAX = 10000, /* looked at, on the admin loop */
};

/* In the call's arena. */
struct calendar_probe {
    struct object_probe *probe;
    struct freebusy poll;
    struct freebusy_token token;
    struct freebusy_mailbox mailbox;
    uint64_t deadline_ms;
};

static bool calendar_probe_serves(const Admin__CalendarServer *server, const char *mailbox)
{
    const char *at = strrchr(mailbox, '@');

    for (size_t i = 0; at && i < server->n_domains; i++)
        if (strcasecmp(at + 1, server->domains[i]) == 0)
            return true;
    return server->n_domains == 0;
}

static void calendar_probe_finish(struct calendar_probe *t)
{
    arena_wipe(&t->poll.arena);
    strbuf_wipe(&t->token.header);
    object_probe_finish(t->probe);
}

static void calendar_probe_report(struct calendar_probe *t)
{
    const struct freebusy *poll = &t->poll;
    struct object_probe *p = t->probe;

    (void)object_probe_step(p, "connect", true, "it answers, with a trusted certificate");
    if (poll->state == FREEBUSY_UNAUTHORIZED || poll->is_asking_token) {
        (void)object_probe_step(p, "login", false, "%s", poll->error ? poll->error : "refused");
        return;
    }
    (void)object_probe_step(p, "login", true, "it does not refuse the credentials");
    const char *error = poll->state == FREEBUSY_DONE ? t->mailbox.error : poll->error;
    if (poll->state == FREEBUSY_DONE && t->mailbox.is_read && t->mailbox.skipped)
        (void)object_probe_step(p, "read", true,
                                "the calendar of %s can be read, but an event is skipped: %s",
                                t->mailbox.address, t->mailbox.skipped);
    else if (poll->state == FREEBUSY_DONE && t->mailbox.is_read)
        (void)object_probe_step(p, "read", true, "the calendar of %s can be read",
                                t->mailbox.address);
    else
        (void)object_probe_step(p, "read", false, "%s: %s", t->mailbox.address,
                                error ? error : "the server gave no calendar");
}

static void calendar_probe_continue(struct calendar_probe *t);

static void calendar_probe_answered(const struct http_client_response *response, void *arg)
{
    struct calendar_probe *t = arg;

    if (response->outcome != HTTP_CLIENT_ANSWERED) {
        (void)object_probe_step(t->probe,
                                response->outcome == HTTP_CLIENT_UNTRUSTED ? "tls" : "connect",
                                false, "%s", response->error);
        calendar_probe_finish(t);
        return;
    }
    t->poll.now_ms = monoclock_ms();
    freebusy_read(&t->poll,
                  &(struct freebusy_response){.status = response->status,
                                              .body = response->body,
                                              .retry_after_s = response->retry_after_s});
    calendar_probe_continue(t);
}

static void calendar_probe_continue(struct calendar_probe *t)
{
    /* That client keeps no connections, so it can serve requests with any CA. */
    struct http_client *client = telephony_sync_client(services_context_of(t->probe->call));
    const uint64_t now_ms = monoclock_ms();

    if (t->poll.state != FREEBUSY_SEND) {
        calendar_probe_report(t);
        calendar_probe_finish(t);
        return;
    }
    if (!client || now_ms >= t->deadline_ms) {
        (void)object_probe_step(t->probe, "read", false, "%s",
                                client ? "no answer in time" : "this node is stopping");
        calendar_probe_finish(t);
        return;
    }
    struct http_client_request request = calendar_request_of(
        &t->poll, replica_view(services_context_of(t->probe->call)->replica));
    request.timeout_ms = (uint32_t)(t->deadline_ms - now_ms);
    t->probe->server = arena_text(&t->probe->call->arena, freebusy_origin(request.url));
    http_client_send(client, &request, calendar_probe_answered, t);
}

/* Takes the first user with calendar_presence, or else the first user. */
static void calendar_probe_choose_user(struct calendar_probe *t, struct rpc_call *call)
{
    struct arena *arena = &call->arena;
    size_t count = 0;
    DIRECTORY_USER_EACH (user, services_context_view(call), SPAN(""), NULL) {
        const char *mailbox = user->mail[0]            ? user->mail
                              : user->directory_uri[0] ? user->directory_uri
                                                       : user->address;
        const bool is_served = calendar_probe_serves(t->probe->object, mailbox);

        if (is_served && (user->calendar_presence || !t->mailbox.address)) {
            t->mailbox.address = arena_text(arena, span_text(mailbox));
            t->mailbox.user_id = arena_text(arena, span_text(user->name));
            t->mailbox.upn = arena_text(arena, span_text(user->user_principal_name));
        }
        if ((is_served && user->calendar_presence) || ++count >= CALENDAR_PROBE_USERS_MAX)
            break;
    }
}

void calendar_probe_test(struct rpc_call *call, const Admin__CalendarServerRequest *request)
{
    struct object_probe *probe = object_probe_begin(call, &kinds_calendar_server);
    const int64_t now_s = (int64_t)(monoclock_wall_us() / 1000000);

    (void)request;
    if (!probe)
        return;
    struct calendar_probe *t = arena_zeroed(&call->arena, sizeof(*t));
    t->probe = probe;
    calendar_probe_choose_user(t, call);
    if (!t->mailbox.address) {
        rpc_call_fail(
            call, RPC_STATUS_FAILED_PRECONDITION, "add or sync the users first",
            "the test reads a user's calendar, but no user has a mail domain of this server");
        return;
    }
    t->deadline_ms = monoclock_ms() + CALENDAR_PROBE_BUDGET_MS;
    t->poll = (struct freebusy){.server = probe->object,
                                .token = &t->token,
                                .window = {now_s, now_s + CALENDAR_PROBE_WINDOW_S},
                                .mailboxes = &t->mailbox,
                                .mailbox_count = 1,
                                .now_ms = monoclock_ms()};
    freebusy_begin(&t->poll);
    calendar_probe_continue(t);
}
