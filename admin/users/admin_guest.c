/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_guest.h"

#include <stdlib.h>

#include "admin/users/admin_room.h"
#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/guest/guest_list.h"
#include "cluster/services/guest/guest_plan.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/guest.rpc.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_guest.h"
#include "replication/replica.h"

enum { GUESTS_PAGE_MAX = 1000, GUESTS_POLL_MS = 1000 };

/* ---- Reading ---------------------------------------------------------------------------- */

static Admin__Guest *guests_describe(struct rpc_call *call,
                                     const struct guest_list_guest *found)
{
    Admin__Guest *guest = RPC_MESSAGE_NEW(&call->arena, admin__guest);
    const Store__Guest *row = found->row->guest;

    guest->guest = found->address;
    guest->name = row->name;
    guest->sponsor = row->sponsor;
    guest->n_rooms = row->ended_us ? row->n_former_rooms : row->n_rooms;
    guest->rooms = arena_zeroed(&call->arena, (guest->n_rooms + 1) * sizeof(char *));
    for (size_t i = 0; i < guest->n_rooms; i++)
        guest->rooms[i] = row->ended_us ? row->former_rooms[i]->room : row->rooms[i];
    guest->state = UNCONST(guest_list_state(services_context_view(call), found));
    guest->created_us =
        found->row->first_created_us ? found->row->first_created_us : found->row->created_us;
    guest->until_us = row->until_us;
    guest->ended_us = row->ended_us;
    guest->last_seen_us = found->row->last_seen_us;
    READ_EACH (read_sessions_of, it, services_context_view(call), span_text(found->address),
               NULL)
        guest->sessions++;
    return guest;
}

/* These two return false after failing the call. */
static bool guests_is_read(struct rpc_call *call, int rc)
{
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    return rc >= 0;
}

static bool guests_filter(struct rpc_call *call, const char *room, const char *sponsor,
                          struct guest_list_filter *filter)
{
    if (!services_context_has_users(call))
        return false;
    filter->room = room[0] ? admin_room_address(call, room) : NULL;
    if (room[0] && !filter->room)
        return false;
    filter->sponsor = sponsor[0] ? directory_account_existing(call, sponsor) : NULL;
    return !sponsor[0] || filter->sponsor;
}

static void guests_list(struct rpc_call *call, const Admin__ListGuestsRequest *request)
{
    const size_t max = object_rpc_page_size(request->page_size, GUESTS_PAGE_MAX);
    struct guest_list_filter filter = {
        .has_ended = request->with_ended, .after = request->page_token, .max = max + 1};
    Admin__GuestList list = ADMIN__GUEST_LIST__INIT;
    struct guest_list_guest *all = NULL;

    if (request->page_token[0] &&
        !span_has_prefix(span_text(request->page_token), SPAN(READ_GUEST_PREFIX))) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "page_token is not valid");
        return;
    }
    if (!guests_filter(call, request->room, request->sponsor, &filter))
        return;
    const int count =
        guest_list_guests(services_context_view(call), &filter, &call->arena, &all);
    if (!guests_is_read(call, count))
        return;
    list.guests = arena_zeroed(&call->arena, max * sizeof(void *));
    for (int i = 0; i < count && !list.next_page_token[0]; i++)
        if (list.n_guests == max)
            list.next_page_token = list.guests[max - 1]->guest;
        else
            list.guests[list.n_guests++] = guests_describe(call, &all[i]);
    rpc_call_finish(call, &list.base);
}

static void guests_answer(struct rpc_call *call, const char *address)
{
    struct guest_list_guest found = {.address = UNCONST(address)};
    const int rc =
        guest_list_row(services_context_view(call), address, &call->arena, &found.row);

    if (rc == 1)
        rpc_call_finish(call, &guests_describe(call, &found)->base);
    else if (guests_is_read(call, rc))
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl guest list --all",
                      "there is no guest %.200s", address);
}

/* NULL after failing the call. */
static const char *guests_address(struct rpc_call *call, const char *text)
{
    if (text[0])
        return directory_account_jid(call, text);
    rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "presencectl guest list",
                  "guest is required");
    return NULL;
}

static void guests_get(struct rpc_call *call, const Admin__GuestRequest *request)
{
    const char *address = guests_address(call, request->guest);

    if (address)
        guests_answer(call, address);
}

static Admin__GuestInvitation *
guests_describe_invitation(struct rpc_call *call, const struct guest_list_invitation *found)
{
    Admin__GuestInvitation *invitation = RPC_MESSAGE_NEW(&call->arena, admin__guest_invitation);

    invitation->id = found->id;
    invitation->room = found->room;
    invitation->sponsor = found->sponsor;
    invitation->note = found->note;
    invitation->created_us = found->created_us;
    invitation->expires_us = found->expires_us;
    invitation->until_us = found->until_us;
    return invitation;
}

static void guests_list_invitations(struct rpc_call *call,
                                    const Admin__ListGuestInvitationsRequest *request)
{
    Admin__GuestInvitationList list = ADMIN__GUEST_INVITATION_LIST__INIT;
    struct guest_list_filter filter = {0};
    struct guest_list_invitation *all = NULL;

    if (!guests_filter(call, request->room, request->sponsor, &filter))
        return;
    const int count = guest_list_invitations(services_context_view(call), &filter,
                                             monoclock_wall_us(), &call->arena, &all);
    if (!guests_is_read(call, count))
        return;
    list.invitations = arena_zeroed(&call->arena, ((size_t)count + 1) * sizeof(void *));
    for (int i = 0; i < count; i++)
        list.invitations[list.n_invitations++] = guests_describe_invitation(call, &all[i]);
    rpc_call_finish(call, &list.base);
}

/* ---- Changing --------------------------------------------------------------------------- */

static void guests_fail(struct rpc_call *call, struct guest_plan_refusal refusal)
{
    static const struct {
        enum rpc_status status;
        const char *hint;
    } failures[] = {
        [GUEST_PLAN_OFF] = {RPC_STATUS_FAILED_PRECONDITION,
                            "presencectl setting set guests.inviters admins"},
        [GUEST_PLAN_FORBIDDEN] = {RPC_STATUS_PERMISSION_DENIED, NULL},
        [GUEST_PLAN_NOT_FOUND] = {RPC_STATUS_NOT_FOUND, NULL},
        [GUEST_PLAN_BAD_LINK] = {RPC_STATUS_NOT_FOUND, "presencectl guest invitations"},
        [GUEST_PLAN_INVALID] = {RPC_STATUS_INVALID_ARGUMENT, NULL},
        [GUEST_PLAN_CONFLICT] = {RPC_STATUS_FAILED_PRECONDITION, NULL},
        [GUEST_PLAN_LIMIT] = {RPC_STATUS_RESOURCE_EXHAUSTED, NULL},
        [GUEST_PLAN_FAILED] = {RPC_STATUS_UNAVAILABLE, NULL},
    };

    rpc_call_fail(call, failures[refusal.cause].status, failures[refusal.cause].hint, "%s",
                  refusal.text);
}

static void guests_changed(struct rpc_call *call, const Store__Result *result)
{
    const struct guest_plan_refusal refusal = guest_plan_outcome(result, &call->arena);
    const struct guest_plan *plan = call->user;

    if (refusal.cause) {
        guests_fail(call, refusal);
    } else if (plan->guest) {
        guests_answer(call, plan->guest);
    } else {
        Admin__GuestInvitation *invitation = guests_describe_invitation(
            call,
            &(struct guest_list_invitation){.id = plan->id,
                                            .room = plan->room,
                                            .sponsor = plan->sponsor,
                                            .note = plan->note,
                                            .created_us = plan->link ? result->stamp_us : 0,
                                            .expires_us = plan->expires_us,
                                            .until_us = plan->until_us});
        invitation->link = plan->link ? plan->link : invitation->link;
        rpc_call_finish(call, &invitation->base);
    }
}

static struct guest_plan_caller guests_caller(struct rpc_call *call)
{
    return (struct guest_plan_caller){.view = services_context_view(call),
                                      .arena = &call->arena,
                                      .now_us = monoclock_wall_us()};
}

static void guests_propose(struct rpc_call *call, struct guest_plan plan)
{
    if (!plan.command) {
        guests_fail(call, plan.refusal);
        return;
    }
    call->user = memcpy(arena_zeroed(&call->arena, sizeof(plan)), &plan, sizeof(plan));
    services_propose(call, plan.command, guests_changed);
}

static void guests_invite(struct rpc_call *call, const Admin__InviteGuestRequest *request)
{
    struct guest_plan_invitation invitation = {.note = request->note,
                                               .until_us = request->until_us};

    if (!services_context_has_users(call) || !services_propose_has_level(call, LEVEL_GUESTS))
        return;
    invitation.room = admin_room_existing(call, request->room);
    invitation.sponsor =
        invitation.room ? directory_account_existing(call, request->sponsor) : NULL;
    const struct guest_plan_caller caller = guests_caller(call);
    if (invitation.sponsor)
        guests_propose(call, guest_plan_invite(&caller, &invitation));
}

static void guests_extend(struct rpc_call *call, const Admin__ExtendGuestRequest *request)
{
    const char *guest = guests_address(call, request->guest);
    const struct guest_plan_caller caller = guests_caller(call);

    if (guest)
        guests_propose(call, guest_plan_extend(&caller, guest, request->until_us));
}

static void guests_set_sponsor(struct rpc_call *call, const Admin__SetSponsorRequest *request)
{
    const char *guest = guests_address(call, request->guest);
    const char *sponsor = guest ? directory_account_existing(call, request->sponsor) : NULL;
    const struct guest_plan_caller caller = guests_caller(call);

    if (sponsor)
        guests_propose(call, guest_plan_take_over(&caller, guest, sponsor));
}

static void guests_end(struct rpc_call *call, const Admin__GuestRequest *request)
{
    const char *guest = guests_address(call, request->guest);
    const struct guest_plan_caller caller = guests_caller(call);

    if (guest)
        guests_propose(call, guest_plan_end(&caller, guest));
}

static void guests_revoke(struct rpc_call *call,
                          const Admin__RevokeGuestInvitationRequest *request)
{
    if (!services_context_has_users(call))
        return;
    const struct guest_plan_caller caller = guests_caller(call);
    if (request->id[0])
        guests_propose(call, guest_plan_revoke(&caller, request->id));
    else
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "presencectl guest invitations",
                      "id is required");
}

/* ---- End dates -------------------------------------------------------------------------- */

struct guests_sweep {
    struct services_context *services;
    struct wheel_timer timer;
    bool is_recording; /* the last step had an audit record */
    bool is_closed;
};

static uint64_t guests_until_due_ms(const struct guests_sweep *sweep)
{
    struct replica_status status;

    replica_status(sweep->services->replica, &status);
    const uint64_t due_us = status.is_leader
                                ? read_guest_next_due(replica_view(sweep->services->replica))
                                : UINT64_MAX;
    return due_us == UINT64_MAX ? CONFIG_WATCH_FOREVER : config_watch_until_ms(due_us);
}

static void guests_poll_after(struct guests_sweep *sweep, uint64_t ms)
{
    if (!sweep->is_closed)
        loop_timer_after(sweep->services->loop, &sweep->timer, ms);
}

/* Many guests can end together, so a step is followed by the next at once. */
static void guests_swept(int rc, const Store__Result *result, void *arg)
{
    struct guests_sweep *sweep = arg;
    const bool goes_on = rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE &&
                         (result->has_more || sweep->is_recording);

    guests_poll_after(sweep, goes_on ? 0 : GUESTS_POLL_MS);
}

static void guests_poll(struct wheel_timer *timer, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct guests_sweep *sweep = arg;
    const uint64_t within_ms = guests_until_due_ms(sweep);

    if (within_ms > 0) {
        services_watch_await(sweep->services, timer, within_ms);
        return;
    }
    const struct guest_plan plan = guest_plan_sweep(
        &(struct guest_plan_caller){.view = replica_view(sweep->services->replica),
                                    .arena = &arena,
                                    .now_us = monoclock_wall_us(),
                                    .node = sweep->services->node->name});
    sweep->is_recording = plan.cause != NULL;
    services_propose_silent(sweep->services, plan.command, guests_swept, sweep);
}

static void *guests_open(struct services_context *services)
{
    struct guests_sweep *sweep = mem_zeroed(1, sizeof(*sweep));

    *sweep = (struct guests_sweep){.services = services,
                                   .timer = {.expired = guests_poll, .arg = sweep},
                                   .is_closed = services->node->role == NODE_CONFIG_WITNESS};
    guests_poll_after(sweep, GUESTS_POLL_MS);
    return sweep;
}

static void guests_close(void *state)
{
    struct guests_sweep *sweep = state;

    sweep->is_closed = true;
    wheel_cancel(loop_wheel(sweep->services->loop), &sweep->timer);
}

static const struct rpc_method guests_methods[] = {
    ADMIN_METHOD(GuestService_List, HELPDESK, guests_list),
    ADMIN_METHOD(GuestService_Get, HELPDESK, guests_get),
    ADMIN_METHOD(GuestService_Invite, OPERATOR, guests_invite),
    ADMIN_METHOD(GuestService_Extend, OPERATOR, guests_extend),
    ADMIN_METHOD(GuestService_SetSponsor, OPERATOR, guests_set_sponsor),
    ADMIN_METHOD(GuestService_End, OPERATOR, guests_end),
    ADMIN_METHOD(GuestService_ListInvitations, HELPDESK, guests_list_invitations),
    ADMIN_METHOD(GuestService_Revoke, OPERATOR, guests_revoke),
};

const struct services_module admin_guest_module = {
    SERVICES_METHODS(guests_methods), .open = guests_open, .close = guests_close, .free = free};
