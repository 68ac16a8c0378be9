/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_module.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/object/object_edit.h"
#include "cluster/services/object/object_rpc.h"
#include "cluster/services/telephony/phone/phone_check.h"
#include "cluster/services/telephony/phone/phone_resolver.h"
#include "cluster/services/telephony/phone/phone_rules.h"
#include "cluster/services/telephony/phone/phone_setup.h"
#include "cluster/services/telephony/phone/phone_state.h"
#include "cluster/services/telephony/phone/phone_status.h"
#include "presenced/admin/v1/phone.rpc.h"
#include "replication/replica.h"

void phone_module_complete_trunk(struct services_context *services, void *object,
                                 struct arena *arena)
{
    Admin__SipTrunk *trunk = object;
    const Admin__TrunkStatus *status = NULL;

    if (!trunk->is_publish_trunk)
        return;
    const bool is_known = OBJECT_READ(replica_view(services->replica), kinds_phone_trunk_status,
                                      SPAN(OBJECT_SINGLETON_NAME), arena, &status) == 1 &&
                          status->trunk_version == trunk->version && status->text[0];
    trunk->status = arena_text(arena, span_text(!is_known       ? "Idle"
                                                : status->is_up ? "Up"
                                                                : "Down"));
    trunk->reason =
        is_known ? status->text : arena_text(arena, SPAN("nothing was published yet"));
}

static void phone_complete_line(struct services_context *services, void *object,
                                struct arena *arena)
{
    Admin__Line *line = object;

    if (services->node->kind != NODE_CONFIG_TELEPHONY)
        return;
    const uint32_t flags =
        phone_state_sources(replica_view(services->replica), line, arena).flags;
    line->state = arena_text(arena, span_text(phone_state_name(flags)));
    line->dnd = (flags & (PHONE_STATE_DND | PHONE_STATE_CLIENT_DND)) != 0;
}

/* ---- LineService/SetState --------------------------------------------------------------- */

static void phone_line_state_set(struct rpc_call *call, const Store__Result *result)
{
    const struct object_edit edit = {.view = replica_view(services_context_of(call)->replica),
                                     .kind = &kinds_phone_line,
                                     .former = call->user};
    (void)result;
    object_rpc_reply(call, &edit);
}

/* On error, fails the call and returns NULL. */
static const Admin__Line *phone_find_line(struct rpc_call *call, const char *name)
{
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    const Admin__Line *line = NULL;

    if (OBJECT_READ(view, kinds_phone_line, span_text(name), &call->arena, &line) == 1)
        return line;
    const struct phone_state_target target =
        phone_state_find(view, span_text(name), SPAN(""), &call->arena);
    if (target.lines.count > 0)
        return target.lines.at[0];
    rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl line list",
                  target.is_user        ? "user %.200s has no line"
                  : target.is_ambiguous ? "the number %.200s is in several partitions"
                                        : "there is no line %.200s",
                  name);
    return NULL;
}

static void phone_set_line_state(struct rpc_call *call,
                                 const Admin__SetLineStateRequest *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__LineState state = ADMIN__LINE_STATE__INIT;
    const int dnd = object_value_boolean(span_text(request->dnd));

    if (!services_context_has_directory(call))
        return;
    if (services_context_of(call)->node->kind != NODE_CONFIG_TELEPHONY) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "run the command on a node of the telephony cluster",
                      "only the lines of a telephony cluster have a state");
        return;
    }
    for (uint32_t flag = PHONE_STATE_RINGING; flag <= PHONE_STATE_UNREGISTERED; flag <<= 1)
        state.flags |= strcmp(request->state, phone_state_name(flag)) == 0 ? flag : 0;
    const bool has_state = strcmp(request->state, phone_state_name(state.flags)) == 0;
    if ((request->state[0] && !has_state) || (dnd < 0 && (request->dnd[0] || !has_state))) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the state is idle, ringing, busy or unregistered, and dnd is on or off");
        return;
    }
    const Admin__Line *line = phone_find_line(call, request->name);
    if (!line)
        return;
    state.expires_us = state.flags ? 0 : 1; /* an idle line stores no object */
    if (has_state)
        phone_state_put(&batch, line, PHONE_STATE_SOURCE_API, &state);
    if (dnd >= 0)
        phone_state_set_dnd(&batch, replica_view(services_context_of(call)->replica), line,
                            dnd == 1);
    call->user = object_value_clone(line, &call->arena);
    services_propose(call, object_batch_command(&batch), phone_line_state_set);
}

/* ---- The module ------------------------------------------------------------------------- */

static const struct rpc_method phone_methods[] = {
    ADMIN_METHOD(LineService_SetState, HELPDESK, phone_set_line_state),
    ADMIN_METHOD(PhonePresenceService_Readdress, ADMIN, phone_setup_readdress),
};

static const struct object_hooks phone_hooks[] = {
    {&kinds_phone_gateway, .stage = phone_rules_stage_gateway,
     .complete = phone_status_complete, .committed = phone_resolver_committed},
    {&kinds_phone_acl, .stage = phone_rules_stage_acl, .committed = phone_resolver_committed},
    {&kinds_phone_subject, .stage = phone_rules_stage_subject},
    {&kinds_phone_context, .read = phone_rules_read_context, .list = phone_rules_list_contexts,
     .stage = phone_rules_stage_context},
    {&kinds_phone_trunk, .stage = phone_rules_stage_trunk,
     .complete = phone_module_complete_trunk, .committed = phone_resolver_committed},
    {&kinds_phone_line, .stage = phone_line_stage, .complete = phone_complete_line,
     .follow_user = phone_line_follow_user},
};

static const struct check_report_family phone_checks[] = {{"phone", phone_check_run, false}};

const struct services_module phone_module = {
    SERVICES_METHODS(phone_methods), SERVICES_HOOKS(phone_hooks),
    SERVICES_CHECKS(phone_checks),   .open = phone_resolver_open,
    .close = phone_resolver_close,   .free = phone_resolver_free,
};
