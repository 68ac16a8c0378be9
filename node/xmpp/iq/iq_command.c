/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_command.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/admin_local_call.h"
#include "base/sys/entropy.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/credential/credential_policy.h"
#include "cluster/services/directory/directory_factor.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/sso/sso_site.h"
#include "node/im/core/im.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/adhoc_admin.h"
#include "node/xmpp/iq/adhoc_groups.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/adhoc.h"

/* A command in progress, as a sequence of admin API calls:
 *
 *     command_start -> (command_continue -> command_answered)... -> command_finish
 *
 * After iq_command_cancel(), command_answered() only frees it. */
struct iq_command_run {
    struct admin_local_call inquiry;
    struct xmpp_session *xmpp; /* NULL: cancelled */
    uint64_t n;
    struct strbuf ticket;
    struct arena arena;
    struct adhoc adhoc;
    struct adhoc_admin_plan plan;
    size_t next;     /* index of the next call */
    bool is_removal; /* account removal (XEP-0077), not an ad-hoc command */
};

static void command_run_free(struct iq_command_run *run)
{
    admin_local_call_done(&run->inquiry);
    strbuf_done(&run->ticket);
    arena_wipe(&run->arena); /* forms hold passwords */
    free(run);
}

static void command_dropped(struct admin_local_call *q)
{
    command_run_free(CONTAINER_OF(q, struct iq_command_run, inquiry));
}

/* ---- Execution --------------------------------------------------------------------------- */

static struct xml_node *command_completed(struct arena *arena, const struct adhoc *adhoc,
                                          struct xml_node *result, struct span fault)
{
    struct xml_node *command = adhoc_answer(arena, adhoc, adhoc->session_id, "completed");
    if (result)
        xml_node_add(command, result);
    if (!span_is_none(fault))
        adhoc_add_note(arena, command, "error", fault);
    return command;
}

/* Sends the reply and frees the run. fault is the error text, or SPAN_NONE on success. */
static void command_finish(struct iq_command_run *run, struct span fault)
{
    struct xmpp_session *f = run->xmpp;
    f->command = NULL;
    if (run->is_removal && !span_is_none(fault))
        xmpp_iq_refuse(f->session, strbuf_span(&run->ticket), STANZA_ERROR_NOT_ALLOWED);
    else
        xmpp_iq_accept(f->session, strbuf_span(&run->ticket),
                       run->is_removal ? NULL
                                       : command_completed(&run->arena, &run->adhoc,
                                                           run->plan.result, fault));
    session_handled(f->session, run->n);
    command_run_free(run);
}

static void command_continue(struct iq_command_run *run)
{
    if (run->next == run->plan.call_count) {
        command_finish(run, SPAN_NONE);
        return;
    }
    const struct adhoc_admin_call *call = &run->plan.calls[run->next];
    admin_local_call_fill(&run->inquiry, call->path, call->request);
    if (admin_local_call_ask(&run->inquiry, run->xmpp->admin) < 0)
        command_finish(run, SPAN("the node is overloaded"));
}

static void command_answered(struct admin_local_call *q, void *owner)
{
    struct iq_command_run *run = CONTAINER_OF(q, struct iq_command_run, inquiry);
    (void)owner;
    if (!run->xmpp) {
        command_run_free(run);
        return;
    }
    const void *answer =
        admin_local_call_take(q, run->plan.calls[run->next].answer, &run->arena);
    if (!answer) {
        command_finish(run, q->text.size ? strbuf_span(&q->text) : SPAN("no answer"));
        return;
    }
    adhoc_admin_show(&run->plan, answer);
    run->next++;
    if (run->plan.fault)
        command_finish(run, span_text(run->plan.fault));
    else
        command_continue(run);
}

void iq_command_cancel(struct xmpp_session *f, bool has_session)
{
    struct iq_command_run *run = f->command;
    if (!run)
        return;
    f->command = NULL;
    run->xmpp = NULL;
    if (has_session) {
        xmpp_iq_refuse(f->session, strbuf_span(&run->ticket), STANZA_ERROR_RESOURCE_CONSTRAINT);
        session_handled(f->session, run->n);
    }
}

/* Wipes the passwords in the form, whose arena is freed without wiping. */
static void command_wipe_form(const struct xml_node *form)
{
    static const char *const secrets[] = {"password", "password-verify"};
    for (size_t i = 0; i < COUNT_OF(secrets); i++) {
        const struct xml_node *field = dataform_field(form, secrets[i]);
        const struct xml_node *value =
            field ? xml_node_child(field, "value", XMPP_NS_DATA) : NULL;
        for (const struct xml_node *c = value ? value->first_child : NULL; c; c = c->next)
            if (c->text.size)
                OPENSSL_cleanse(UNCONST(c->text.ptr), c->text.size);
    }
}

struct rpc_caller iq_command_caller(const struct xmpp_session *f, enum rpc_role role)
{
    struct rpc_caller caller = {.role = role};
    const char *port = strrchr(f->address, ':');

    (void)snprintf(
        caller.name, sizeof(caller.name), "%.*s",
        SPAN_ARG(utf8_cut(session_info_address(f->session), RPC_CALL_NAME_SIZE - 1)));
    (void)snprintf(caller.address, sizeof(caller.address), "%.*s",
                   port ? (int)(port - f->address) : 0, f->address);
    return caller;
}

static struct iq_command_run *command_run_new(struct xmpp_iq *iq, enum rpc_role role)
{
    struct xmpp_session *f = iq->xmpp;
    struct iq_command_run *run = mem_zeroed(1, sizeof(*run));
    run->inquiry.home = im_worker_loop(f->worker);
    run->inquiry.answered = command_answered;
    run->inquiry.dropped = command_dropped;
    run->inquiry.caller = iq_command_caller(f, role);
    run->xmpp = f;
    run->n = iq->n;
    run->plan.arena = &run->arena;
    xmpp_iq_ticket(iq, &run->ticket);
    f->command = run;
    return run;
}

static void command_start(struct xmpp_iq *iq, const struct adhoc *adhoc,
                          const struct adhoc_admin *command, enum rpc_role role)
{
    struct iq_command_run *run = command_run_new(iq, role);
    run->adhoc = *adhoc;
    run->adhoc.node = arena_copy(&run->arena, adhoc->node);
    run->adhoc.session_id = arena_copy(&run->arena, adhoc->session_id);
    run->plan.command = command;
    run->plan.is_token_login = iq->xmpp->login.kind != XMPP_LOGIN_PASSWORD;
    if (adhoc->form) {
        run->plan.form = xml_node_copy(&run->arena, adhoc->form);
        command_wipe_form(adhoc->form);
    }
    adhoc_admin_plan(&run->plan);
    if (run->plan.fault)
        command_finish(run, span_text(run->plan.fault));
    else
        command_continue(run);
}

void iq_command_remove_account(struct xmpp_iq *iq)
{
    if (iq->xmpp->command) {
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
        return;
    }
    /* Use the highest role, so that the call may delete the user whatever the user's role
     * is. */
    struct iq_command_run *run = command_run_new(iq, RPC_ROLE_ADMIN);
    run->is_removal = true;
    run->plan.command = adhoc_admin_find(SPAN(XMPP_NS_ADMIN "#delete-user"));
    adhoc_admin_remove(&run->plan, iq->requester);
    command_continue(run);
}

/* ---- Requests --------------------------------------------------------------------------- */

enum rpc_role iq_command_role(const struct xmpp_iq *iq)
{
    if (!iq->xmpp || !iq->xmpp->admin || iq->xmpp->login.is_limited ||
        iq->xmpp->login.device_password)
        return RPC_ROLE_UNSET;
    const struct statedb_view *view = xmpp_iq_view(iq);
    const enum rpc_role role = directory_user_role(view, iq->requester);
    return role == RPC_ROLE_UNSET || iq->xmpp->is_sso ||
                   (sso_site_allows_admin_password(view, iq->requester) &&
                    credential_policy_keeps_password_login(view, iq->requester) &&
                    !directory_factor_is_needed(view, iq->requester))
               ? role
               : RPC_ROLE_UNSET;
}

/* A random session id. Only the client needs it: the server keeps no command state. */
static struct span command_session_id(struct arena *arena)
{
    uint64_t number = 0;
    char text[20];
    entropy_fill(&number, sizeof(number));
    (void)snprintf(text, sizeof(text), "%016llx", (unsigned long long)number);
    return arena_copy(arena, span_text(text));
}

static void command_take(struct xmpp_iq *iq, const struct adhoc *adhoc,
                         const struct adhoc_admin *command, enum rpc_role role)
{
    struct xml_node *form =
        adhoc->step == ADHOC_ASK ? adhoc_admin_form(command, iq->arena) : NULL;
    const char *refusal = adhoc_admin_refusal(command);

    if (adhoc->step == ADHOC_CANCEL) {
        xmpp_iq_result(iq, adhoc_answer(iq->arena, adhoc, adhoc->session_id, "canceled"));
    } else if (refusal) {
        xmpp_iq_result(iq, command_completed(iq->arena, adhoc, NULL, span_text(refusal)));
    } else if (form) {
        struct xml_node *answer =
            adhoc_answer(iq->arena, adhoc, adhoc->session_id, "executing");
        adhoc_add_actions(iq->arena, answer);
        xml_node_add(answer, form);
        xmpp_iq_result(iq, answer);
    } else if (iq->xmpp->command) { /* one at a time */
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
    } else {
        command_start(iq, adhoc, command, role);
    }
}

void iq_command_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct adhoc adhoc;
    const enum rpc_role role = iq_command_role(iq);

    adhoc_parse(payload, &adhoc);
    const struct adhoc_admin *command = adhoc_admin_find(adhoc.node);
    const bool is_for_groups = iq->xmpp && adhoc_groups_has(adhoc.node);
    if (iq->stanza->type != STANZA_SET)
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    else if (role == RPC_ROLE_UNSET && !is_for_groups)
        xmpp_iq_fail(iq, STANZA_ERROR_FORBIDDEN);
    else if (!command && !is_for_groups)
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
    else if (adhoc.step == ADHOC_REFUSE)
        xmpp_iq_fail_with(iq, adhoc_error(iq->arena, &adhoc));
    else {
        if (span_is_none(adhoc.session_id))
            adhoc.session_id = command_session_id(iq->arena);
        if (command)
            command_take(iq, &adhoc, command, role);
        else
            adhoc_groups_handle(iq, &adhoc);
    }
}

/* ---- Discovery -------------------------------------------------------------------------- */

struct command_items {
    const struct xmpp_iq *iq;
    struct xml_node *query;
};

static void command_add_item(const char *node, const char *name, void *arg)
{
    const struct command_items *items = arg;
    disco_add_item(items->iq->arena, items->query, items->iq->to.domain, span_text(name));
    xml_node_set(items->iq->arena, items->query->last_child, "node", span_text(node));
}

void iq_command_list(struct xmpp_iq *iq)
{
    struct command_items items = {.iq = iq,
                                  .query = disco_items(iq->arena, SPAN(XMPP_NS_COMMANDS))};
    adhoc_groups_each(iq, command_add_item, &items);
    if (iq_command_role(iq) != RPC_ROLE_UNSET)
        adhoc_admin_each(command_add_item, &items);
    xmpp_iq_result(iq, items.query);
}
