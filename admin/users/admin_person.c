/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_person.h"

#include "admin/core/admin_fanout.h"
#include "admin/users/admin_logins.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/ha/placement.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_guard.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/directory_user_rpc.h"
#include "cluster/services/ldap/ldap_auth.h"
#include "cluster/services/ldap/ldap_sync.h"
#include "cluster/services/login/login_reason.h"
#include "cluster/services/object/object_rpc.h"
#include "cluster/services/telephony/phone/phone_line.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "replication/read/read.h"

enum { PERSON_EVENTS_MAX = 50 };

/* How long a failed LDAP bind says something about the next one. */
static const uint64_t person_outage_us = UINT64_C(300) * 1000000;

typedef Admin__PersonDetails person_details;

/* ---- Whether the user can log in -------------------------------------------------------- */

/* The command is `verb`, the user's address and `options`. */
static const struct person_verdict {
    enum login_reason reason;
    const char *text, *verb, *options;
} person_verdicts[] = {
    {LOGIN_REASON_DISABLED, "an administrator has disabled the account", "user enable", ""},
    {LOGIN_REASON_LDAP_MISSING,
     "the last sync found the LDAP entry missing or disabled; restore it there first", NULL,
     NULL},
    {LOGIN_REASON_LDAP_EXPIRED,
     "the last sync found that the LDAP account has expired; extend it there first", NULL,
     NULL},
    {LOGIN_REASON_NOT_HOME, "this is not the user's home cluster", "user update",
     " --home-cluster"},
    {LOGIN_REASON_IM_DISABLED, "the user is not enabled for IM and Presence", "user update",
     " --im-enabled"},
    {LOGIN_REASON_NO_PASSWORD, "no password is set", "user passwd", ""},
};

static void person_explain_state(const person_details *p, struct strbuf *text,
                                 struct strbuf *hint)
{
    for (size_t i = 0; i < COUNT_OF(person_verdicts); i++) {
        const struct person_verdict *v = &person_verdicts[i];
        if (strcmp(login_reason_row(v->reason)->code, p->account->state) != 0)
            continue;
        strbuf_printf(text, "Cannot log in: %s.", v->text);
        if (v->verb)
            strbuf_printf(hint, "presencectl %s %s%s", v->verb, p->account->user, v->options);
        else
            strbuf_printf(hint, "presencectl ldap sync %s", p->entry->ldap_directory);
    }
}

/* Returns the reason why the recent logins say that the next one fails too, or NONE. */
static enum login_reason person_explain_history(const person_details *p, struct strbuf *text,
                                                struct strbuf *hint)
{
    const Admin__LoginList *history = p->history;
    const Admin__LoginThrottle *worst = NULL;

    for (size_t i = 0; i < history->n_throttles; i++)
        if (history->throttles[i]->wait_seconds > (worst ? worst->wait_seconds : 0))
            worst = history->throttles[i];
    if (worst) {
        strbuf_printf(text, "Cannot log in from %s for %u s: %u logins%s have failed there.",
                      worst->address, worst->wait_seconds, worst->failures,
                      worst->is_whole_address ? " of various users" : "");
        strbuf_printf(hint, "presencectl login unblock %s", p->account->user);
        return LOGIN_REASON_THROTTLED;
    }
    if (history->n_events == 0 || !p->ldap || !p->ldap->checks_password ||
        history->events[0]->time_us + person_outage_us < wallclock_us() ||
        strcmp(history->events[0]->reason,
               login_reason_row(LOGIN_REASON_LDAP_UNAVAILABLE)->code) != 0)
        return LOGIN_REASON_NONE;
    strbuf_printf(text,
                  "Cannot log in: the LDAP directory %s did not answer at the last attempt.",
                  p->ldap->directory);
    strbuf_add_text(hint, "presencectl check ldap");
    return LOGIN_REASON_LDAP_UNAVAILABLE;
}

static void person_explain_access(const person_details *p, struct strbuf *text)
{
    if (p->ldap && p->ldap->checks_password)
        strbuf_printf(text, "Can log in with the password in the LDAP directory %s.",
                      p->ldap->directory);
    else if (p->account->n_mechanisms > 0)
        strbuf_add_text(text, "Can log in with the local password.");
    else
        strbuf_add_text(text, "Can log in by single sign-on or through a telephony cluster; no "
                              "password is set here.");
    if (p->history && p->history->n_events > 0 && !p->history->events[0]->is_success)
        strbuf_printf(text, " The last attempt failed: %s.", p->history->events[0]->text);
}

static void person_add_status(person_details *p, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0}, hint = {0};
    Admin__LoginStatus *status = object_value_new(&admin__login_status__descriptor, arena);

    status->state = p->account->state;
    person_explain_state(p, &text, &hint);
    const enum login_reason recent = text.size == 0 && p->history
                                         ? person_explain_history(p, &text, &hint)
                                         : LOGIN_REASON_NONE;
    if (recent)
        status->state = arena_text(arena, span_text(login_reason_row(recent)->code));
    status->can_log_in = text.size == 0;
    if (status->can_log_in)
        person_explain_access(p, &text);
    status->text = arena_text(arena, strbuf_span(&text));
    status->hint = arena_text(arena, strbuf_span(&hint));
    p->login = status;
}

/* ---- The other parts -------------------------------------------------------------------- */

static void person_add_home(struct rpc_call *call, person_details *p)
{
    struct placement *placement = arena_zeroed(&call->arena, sizeof(*placement));
    Store__NodeRow *node = NULL;

    if (placement_read(services_context_view(call), placement) < 0 ||
        read_node(services_context_view(call),
                  placement_find(placement, span_text(p->account->user)).home, &node) < 1)
        return;
    p->home_node = rpc_call_text(call, node->name);
    store__node_row__free_unpacked(node, NULL);
}

static void person_add_ldap(struct rpc_call *call, person_details *p)
{
    const struct statedb_view *view = services_context_view(call);
    const Admin__LdapDirectory *directory = NULL;

    if (!p->entry->ldap_directory[0])
        return;
    p->ldap = object_value_new(&admin__person_ldap__descriptor, &call->arena);
    p->ldap->directory = p->entry->ldap_directory;
    p->ldap->n_read_only_fields = directory_guard_read_only_fields(
        view, p->entry, call->caller.role, &call->arena, &p->ldap->read_only_fields);
    p->ldap->checks_password = ldap_auth_is_enabled(view, p->ldap->directory);
    if (object_store_read(view, &kinds_ldap_directory, span_text(p->ldap->directory),
                          &call->arena, &directory) == 1)
        p->ldap->synced_us = ldap_sync_state(view, directory, &call->arena)->last_success_us;
}

static void person_add_lines(struct rpc_call *call, person_details *p)
{
    const struct phone_line_list lines = phone_line_by_user(
        services_context_view(call), span_text(p->account->user), &call->arena);

    p->lines = arena_zeroed(&call->arena, (lines.count + 1) * sizeof(void *));
    for (size_t i = 0; i < lines.count; i++) {
        const Admin__Line *from = object_rpc_public(call, &kinds_phone_line, lines.at[i]);
        Admin__PersonLine *line =
            object_value_new(&admin__person_line__descriptor, &call->arena);
        line->line = from->name;
        line->number = from->number;
        line->devices = from->devices;
        line->n_devices = from->n_devices;
        line->state = from->state;
        p->lines[p->n_lines++] = line;
    }
}

static void person_finish(struct rpc_call *call, struct admin_fanout_answers answers)
{
    person_details *p = call->user;

    for (size_t i = 0; p->history && i < answers.count; i++) {
        const person_details *other = answers.nodes[i].response;
        admin_logins_merge(call, p->history, other ? other->history : NULL, PERSON_EVENTS_MAX);
    }
    if (p->history)
        p->history->n_silent_nodes =
            admin_fanout_silent(call, answers, &p->history->silent_nodes);
    p->is_on_hold = strcmp(p->account->archive, "hold") == 0;
    person_add_home(call, p);
    person_add_ldap(call, p);
    person_add_lines(call, p);
    person_add_status(p, &call->arena);
    rpc_call_finish(call, &p->base);
}

static void person_get(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__GetPersonRequest *ask = (const void *)request;
    const char *address = directory_account_jid(call, ask->user);
    Admin__User *account = address ? directory_user_rpc_read(call, address) : NULL;

    if (!account)
        return;
    person_details *p = object_value_new(&admin__person_details__descriptor, &call->arena);
    p->account = account;
    Admin__EndUser *entry = NULL;
    if (directory_user_by_address(services_context_view(call), span_text(address), &call->arena,
                                  &entry) != 1) {
        rpc_call_fail(call, RPC_STATUS_ABORTED, "try again", "%s was changed meanwhile",
                      address);
        return;
    }
    p->entry = object_rpc_public(call, &kinds_directory_user, entry);
    p->has_history = call->caller.role >= RPC_ROLE_HELPDESK;
    call->user = p;
    if (!p->has_history) {
        person_finish(call, (struct admin_fanout_answers){0});
        return;
    }
    p->history = admin_logins_of(call, entry, PERSON_EVENTS_MAX);
    admin_fanout_ask(call, &(struct admin_fanout){.done = person_finish});
}

static const struct rpc_method person_methods[] = {
    SERVICES_METHOD("PersonService", "Get", get_person_request, person_details, VIEWER,
                    person_get),
};

const struct services_module admin_person_module = {SERVICES_METHODS(person_methods)};
