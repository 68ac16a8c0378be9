/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_guest.h"

#include <ctype.h>

#include "admin/admin_server.h"
#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/guest/guest_list.h"
#include "cluster/services/guest/guest_plan.h"
#include "node/auth/auth_penalty.h"
#include "node/im/core/im.h"
#include "node/im/stream/session_input.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/iq_command.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/adhoc.h"
#include "proto/xmpp/ext/guest_stanza.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_room.h"

#define GUEST_ELSEWHERE "only users of the cluster that hosts this room can manage its guests"

static struct guest_plan_caller guest_caller_of(const struct xmpp_iq *iq)
{
    struct guest_plan_caller caller = {.view = xmpp_iq_view(iq),
                                       .arena = iq->arena,
                                       .now_us = wallclock_us(),
                                       .user = arena_text(iq->arena, iq->requester)};

    if (iq->xmpp && iq->xmpp->admin) {
        const struct rpc_caller client = iq_command_caller(iq->xmpp, RPC_ROLE_UNSET);
        caller.address = arena_text(iq->arena, span_text(client.address));
        caller.node = admin_server_services(iq->xmpp->admin)->node->name;
    }
    return caller;
}

/* NULL for a request to the own account. */
static const char *guest_room_of(const struct xmpp_iq *iq)
{
    const struct span to = address_bare(&iq->to);
    return span_equal(to, iq->requester) ? NULL : arena_text(iq->arena, to);
}

static struct xml_node *guest_error(struct arena *arena, struct guest_plan_refusal refusal)
{
    static const enum stanza_error_condition conditions[] = {
        [GUEST_PLAN_OFF] = STANZA_ERROR_NOT_ALLOWED,
        [GUEST_PLAN_FORBIDDEN] = STANZA_ERROR_FORBIDDEN,
        [GUEST_PLAN_NOT_FOUND] = STANZA_ERROR_ITEM_NOT_FOUND,
        [GUEST_PLAN_BAD_LINK] = STANZA_ERROR_ITEM_NOT_FOUND,
        [GUEST_PLAN_INVALID] = STANZA_ERROR_NOT_ACCEPTABLE,
        [GUEST_PLAN_CONFLICT] = STANZA_ERROR_CONFLICT,
        [GUEST_PLAN_LIMIT] = STANZA_ERROR_POLICY_VIOLATION,
        [GUEST_PLAN_FAILED] = STANZA_ERROR_RESOURCE_CONSTRAINT};
    char *text = arena_text(arena, span_text(refusal.text));

    if (text[strcspn(text, " @")] != '@') /* an address keeps its case */
        text[0] = (char)toupper((unsigned char)text[0]);
    return stanza_error_node(arena, conditions[refusal.cause], text);
}

static void guest_deny(const struct xmpp_iq *iq, enum guest_plan_cause cause, const char *text)
{
    xmpp_iq_fail_with(iq, guest_error(iq->arena, (struct guest_plan_refusal){cause, text}));
}

static void guest_set_text(struct arena *arena, struct xml_node *n, const char *name,
                           const char *text)
{
    if (text && text[0])
        xml_node_set_copy(arena, n, name, span_text(text));
}

static void guest_set_time(struct arena *arena, struct xml_node *n, const char *name,
                           uint64_t us)
{
    char text[UTC_TIME_SIZE];
    guest_set_text(arena, n, name, us ? utc_time_format(us, UTC_TIME_RFC3339, text) : NULL);
}

/* ---- Reading ---------------------------------------------------------------------------- */

static void guest_render_guest(struct arena *arena, struct xml_node *list,
                               const struct guest_list_guest *one)
{
    const Store__Guest *guest = one->row->guest;
    struct xml_node *n = xml_node_add_new(arena, list, "guest", XMPP_NS_GUEST);

    guest_set_text(arena, n, "jid", one->address);
    guest_set_text(arena, n, "name", guest->name);
    guest_set_text(arena, n, "sponsor", guest->sponsor);
    guest_set_time(arena, n, "until", guest->until_us);
    guest_set_time(arena, n, "lapsed", guest->ended_us);
}

static void guest_render_invitation(struct arena *arena, struct xml_node *list,
                                    const struct guest_list_invitation *one)
{
    struct xml_node *n = xml_node_add_new(arena, list, "invitation", XMPP_NS_GUEST);

    guest_set_text(arena, n, "id", one->id);
    guest_set_text(arena, n, "room", one->room);
    guest_set_text(arena, n, "sponsor", one->sponsor);
    guest_set_text(arena, n, "note", one->note);
    guest_set_time(arena, n, "until", one->until_us);
    guest_set_time(arena, n, "expires", one->expires_us);
}

/* A room's admins and owners see all of its guests. Everybody sees their own. Those whose
 * access cannot come back are left out. */
static void guest_answer_list(const struct xmpp_iq *iq, const struct guest_plan_caller *caller,
                              const char *room)
{
    const bool sees_all =
        room && read_room_affiliation(caller->view, span_text(room), iq->requester) >=
                    STORE__ROOM_AFFILIATION__AFFILIATION_ADMIN;
    const struct guest_list_filter filter = {
        .room = room, .sponsor = sees_all ? NULL : caller->user, .has_ended = true};
    const struct guest_plan_rules rules = guest_plan_rules(caller->view);
    struct xml_node *list = xml_node_new(iq->arena, "guests", XMPP_NS_GUEST);
    struct guest_list_invitation *invitations = NULL;
    struct guest_list_guest *guests = NULL;

    const int guest_count = guest_list_guests(caller->view, &filter, iq->arena, &guests);
    const int invitation_count =
        guest_list_invitations(caller->view, &filter, caller->now_us, iq->arena, &invitations);
    if (guest_count < 0 || invitation_count < 0) {
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
        return;
    }
    xml_node_set_number(iq->arena, list, "days", rules.default_days);
    xml_node_set_number(iq->arena, list, "days-max", rules.days_max);
    for (int i = 0; i < guest_count; i++)
        if (guests[i].row->guest->end != STORE__GUEST__END__FINAL &&
            guests[i].row->guest->end != STORE__GUEST__END__ROOMLESS)
            guest_render_guest(iq->arena, list, &guests[i]);
    for (int i = 0; i < invitation_count; i++)
        guest_render_invitation(iq->arena, list, &invitations[i]);
    xmpp_iq_result(iq, list);
}

static void guest_answer_status(const struct xmpp_iq *iq)
{
    struct xml_node *status = xml_node_new(iq->arena, "status", XMPP_NS_GUEST);
    READ_OWNED Store__UserRow *row = NULL;
    const int rc = read_guest(xmpp_iq_view(iq), iq->requester, &row);

    if (rc == 1) {
        guest_set_text(iq->arena, status, "name", row->guest->name);
        guest_set_time(iq->arena, status, "until", row->guest->until_us);
    }
    if (rc < 0)
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
    else
        xmpp_iq_result(iq, status);
}

/* ---- Changes ---------------------------------------------------------------------------- */

/* ticket: the result's payload, a NUL, and the IQ's ticket. */
static void guest_done(struct session *s, struct span ticket, int rc,
                       const Store__Result *result)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct xml_node payload = {.kind = XML_NODE_RAW, .text = span_text(ticket.ptr)};

    ticket = span_from(ticket, payload.text.size + 1);
    if (rc < 0) {
        xmpp_iq_done(s, ticket, rc, result);
        return;
    }
    const struct guest_plan_refusal refusal = guest_plan_outcome(result, &arena);
    if (refusal.cause == GUEST_PLAN_OK)
        xmpp_iq_accept(s, ticket, payload.text.size ? &payload : NULL);
    else
        xmpp_iq_refuse_with(s, ticket, guest_error(&arena, refusal));
}

/* payload: of the result; may be NULL. */
static void guest_propose(const struct xmpp_iq *iq, const struct guest_plan *plan,
                          const struct xml_node *payload)
{
    CLEANUP(strbuf_wipe) struct strbuf ticket = {0}, request = {0}, packed = {0};

    if (!plan->command) {
        guest_deny(iq, plan->refusal.cause, plan->refusal.text);
        return;
    }
    if (payload)
        xml_writer_node(&ticket, payload, SPAN(XMPP_NS_CLIENT));
    strbuf_add_byte(&ticket, '\0');
    xmpp_iq_ticket(iq, &request);
    strbuf_add(&ticket, strbuf_span(&request));
    rpc_message_pack(&plan->command->base, &packed);
    session_input_command(
        iq->xmpp->session, iq->n,
        store__command__unpack(NULL, packed.size, (const uint8_t *)packed.data),
        strbuf_span(&ticket), guest_done);
}

static struct guest_plan guest_plan_of_invite(const struct guest_plan_caller *caller,
                                              const char *room,
                                              const struct guest_stanza *request)
{
    return guest_plan_invite(
        caller, &(struct guest_plan_invitation){
                    .room = room, .note = request->text, .until_us = request->until_us});
}

static void guest_invite(const struct xmpp_iq *iq, const struct guest_plan_caller *caller,
                         const char *room, const struct guest_stanza *request)
{
    const struct guest_plan plan = guest_plan_of_invite(caller, room, request);
    struct xml_node *n = xml_node_new(iq->arena, "invitation", XMPP_NS_GUEST);

    guest_set_text(iq->arena, n, "id", plan.id);
    guest_set_text(iq->arena, n, "link", plan.link);
    guest_set_time(iq->arena, n, "until", plan.until_us);
    guest_set_time(iq->arena, n, "expires", plan.expires_us);
    guest_propose(iq, &plan, n);
}

/* A wrong secret is throttled like one that is sent by HTTP. */
static void guest_accept(const struct xmpp_iq *iq, const struct guest_plan_caller *caller,
                         const char *secret)
{
    const struct xmpp_session *f = iq->xmpp;
    const uint64_t now_ms = loop_now_ms(im_worker_loop(f->worker));
    struct xml_node *n = xml_node_new(iq->arena, "accepted", XMPP_NS_GUEST);
    uint64_t delay_ms = 0;

    if (auth_penalty_ask_within(f->penalty, SPAN(AUTH_PENALTY_GUEST_LINKS), &f->peer, now_ms, 0,
                                &delay_ms) < 0) {
        guest_deny(iq, GUEST_PLAN_FAILED, "too many wrong links; try again later");
        return;
    }
    const struct guest_plan plan = guest_plan_accept_again(caller, span_text(secret));
    if (plan.refusal.cause == GUEST_PLAN_BAD_LINK)
        auth_penalty_failed(f->penalty, SPAN(AUTH_PENALTY_GUEST_LINKS), &f->peer, now_ms);
    guest_set_text(iq->arena, n, "room", plan.room);
    guest_propose(iq, &plan, n);
}

static void guest_change(const struct xmpp_iq *iq, const struct guest_plan_caller *caller,
                         const struct guest_stanza *request)
{
    struct guest_plan plan;

    if (request->kind == GUEST_STANZA_REVOKE)
        plan = guest_plan_revoke(caller, request->text);
    else if (request->kind == GUEST_STANZA_END)
        plan = guest_plan_end(caller, request->text);
    else if (request->kind == GUEST_STANZA_EXTEND)
        plan = guest_plan_extend(caller, request->text, request->until_us);
    else
        plan = guest_plan_take_over(caller, request->text, caller->user);
    guest_propose(iq, &plan, NULL);
}

void iq_guest_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    const struct guest_plan_caller caller = guest_caller_of(iq);
    const char *room = guest_room_of(iq);
    struct guest_stanza request;
    const char *fault =
        guest_stanza_parse(payload, iq->stanza->type == STANZA_SET, iq->arena, &request);

    if (!fault && request.kind == GUEST_STANZA_CREATE && !room)
        fault = "Send this request to the room";
    if (!iq->xmpp)
        guest_deny(iq, GUEST_PLAN_OFF, GUEST_ELSEWHERE);
    else if (fault)
        xmpp_iq_fail_with(iq, stanza_error_node(iq->arena, STANZA_ERROR_BAD_REQUEST, fault));
    else if (request.kind == GUEST_STANZA_STATUS)
        guest_answer_status(iq);
    else if (request.kind == GUEST_STANZA_ACCEPT)
        guest_accept(iq, &caller, request.text);
    else if (xmpp_iq_is_of_guest(iq))
        guest_deny(iq, GUEST_PLAN_FORBIDDEN, "a guest cannot manage guests");
    else if (request.kind == GUEST_STANZA_LIST)
        guest_answer_list(iq, &caller, room);
    else if (request.kind == GUEST_STANZA_CREATE)
        guest_invite(iq, &caller, room, &request);
    else
        guest_change(iq, &caller, &request);
}

/* ---- The ad-hoc command ----------------------------------------------------------------- */

static struct guest_plan_refusal guest_invite_refusal(const struct xmpp_iq *iq)
{
    const struct guest_plan_caller caller = guest_caller_of(iq);
    return iq->xmpp ? guest_plan_may_invite(&caller, guest_room_of(iq))
                    : (struct guest_plan_refusal){GUEST_PLAN_OFF, GUEST_ELSEWHERE};
}

bool iq_guest_may_invite(const struct xmpp_iq *iq)
{
    return im_worker_settings(iq->worker)->guests.inviters &&
           guest_invite_refusal(iq).cause == GUEST_PLAN_OK;
}

void iq_guest_list_commands(struct xmpp_iq *iq)
{
    struct xml_node *query = disco_items(iq->arena, SPAN(XMPP_NS_COMMANDS));

    if (iq_guest_may_invite(iq)) {
        disco_add_item(iq->arena, query, address_bare(&iq->to), SPAN("Invite a guest"));
        xml_node_set(iq->arena, query->last_child, "node", SPAN(GUEST_STANZA_INVITE));
    }
    xmpp_iq_result(iq, query);
}

static void guest_run_command(const struct xmpp_iq *iq, const struct adhoc *adhoc,
                              struct span session_id)
{
    const struct guest_plan_caller caller = guest_caller_of(iq);
    struct xml_node *answer = adhoc_answer(iq->arena, adhoc, session_id, "completed");
    struct xml_node *form = dataform_new(iq->arena, "result", GUEST_STANZA_INVITE);
    struct guest_stanza request;
    const char *fault =
        guest_stanza_parse_form(adhoc->form, caller.now_us, iq->arena, &request);

    if (fault) {
        guest_deny(iq, GUEST_PLAN_INVALID, fault);
        return;
    }
    const struct guest_plan plan = guest_plan_of_invite(&caller, guest_room_of(iq), &request);
    xml_node_set(iq->arena,
                 dataform_add_field(iq->arena, form, "link", "text-single",
                                    span_text(plan.link ? plan.link : "")),
                 "label", SPAN("Link"));
    adhoc_add_note(iq->arena, answer, "info",
                   SPAN("Send this link to the guest. It works once, and is not shown again."));
    xml_node_add(answer, form);
    guest_propose(iq, &plan, answer);
}

void iq_guest_command(struct xmpp_iq *iq, const struct xml_node *payload)
{
    const struct guest_plan_refusal refusal = guest_invite_refusal(iq);
    struct adhoc adhoc;

    adhoc_parse(payload, &adhoc);
    /* The server keeps no state, so any ID serves. */
    const struct span session_id =
        span_is_none(adhoc.session_id) ? SPAN("1") : adhoc.session_id;
    if (iq->stanza->type != STANZA_SET) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    } else if (!span_is(adhoc.node, GUEST_STANZA_INVITE)) {
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
    } else if (refusal.cause != GUEST_PLAN_OK) {
        guest_deny(iq, refusal.cause, refusal.text);
    } else if (adhoc.step == ADHOC_REFUSE) {
        xmpp_iq_fail_with(iq, adhoc_error(iq->arena, &adhoc));
    } else if (adhoc.step == ADHOC_CANCEL) {
        xmpp_iq_result(iq, adhoc_answer(iq->arena, &adhoc, session_id, "canceled"));
    } else if (adhoc.step == ADHOC_RUN && adhoc.form) {
        guest_run_command(iq, &adhoc, session_id);
    } else {
        struct xml_node *answer = adhoc_answer(iq->arena, &adhoc, session_id, "executing");
        adhoc_add_actions(iq->arena, answer);
        xml_node_add(answer, guest_stanza_form(
                                 iq->arena, guest_plan_rules(xmpp_iq_view(iq)).default_days));
        xmpp_iq_result(iq, answer);
    }
}
