/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_account.h"

#include <openssl/crypto.h>
#include <stdlib.h>

#include "admin/access/audit_trail.h"
#include "admin/admin_local_call.h"
#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/sys/entropy.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/credential/credential_policy.h"
#include "cluster/services/directory/directory_password.h"
#include "node/auth/auth_account.h"
#include "node/auth/auth_penalty.h"
#include "node/auth/fast_token.h"
#include "node/im/core/im.h"
#include "node/im/core/session_state.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/iq_command.h"
#include "proto/auth/verifier_record.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/stanza_error.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/register_stanza.h"

/* A password change in progress:
 *
 *     account_change_start -> account_change_work (pool) -> account_change_derived
 *         -> the audit record (admin loop) -> account_change_recorded -> put
 *
 * After iq_account_cancel(), the next step only frees it. */
struct iq_account_change {
    struct pool_job job;

    struct xmpp_session *xmpp; /* originating loop only; NULL: cancelled */
    uint64_t n;
    struct strbuf ticket;
    bool is_audited;

    uint32_t iterations; /* the pool owns this and the following fields until the job returns */
    uint8_t salts[VERIFIER_RECORD_SALTS_SIZE];
    char *password;
    size_t password_size;
    struct strbuf old_password; /* empty: the login has proved the password */
    struct scram_verifier old_verifier;
    bool is_old_wrong;
    int rc;
    struct verifier_record_set set;
};

static void account_wipe(struct span secret)
{
    if (secret.size)
        OPENSSL_cleanse(UNCONST(secret.ptr), secret.size);
}

static void account_change_free(struct iq_account_change *change)
{
    account_wipe(span_of(change->password, change->password_size));
    free(change->password);
    strbuf_wipe(&change->old_password);
    scram_verifier_wipe(&change->old_verifier);
    verifier_record_wipe(&change->set);
    strbuf_done(&change->ticket);
    free(change);
}

static void account_change_work(struct pool_job *job)
{
    struct iq_account_change *change = CONTAINER_OF(job, struct iq_account_change, job);
    change->is_old_wrong =
        change->old_password.size > 0 &&
        !scram_verifier_matches(&change->old_verifier, strbuf_span(&change->old_password));
    if (change->is_old_wrong)
        return;
    change->rc = verifier_record_derive(span_of(change->password, change->password_size),
                                        SCRAM_VERIFIER_ALL, change->iterations, change->salts,
                                        &change->set);
}

/* Fails the request from its ticket, since the stanza is already freed. */
static void account_change_fail(const struct iq_account_change *change,
                                enum stanza_error_condition condition)
{
    struct session *s = change->xmpp->session;
    xmpp_iq_refuse(s, strbuf_span(&change->ticket), condition);
    session_handled(s, change->n);
}

/* Writes the log line and the audit record of a change. Refusals count as those of an
 * unauthenticated caller, whose records are rate-limited. */
static void account_audit(const struct xmpp_session *f, enum rpc_status status,
                          const char *message, struct message *recorded)
{
    const enum rpc_role role =
        status == RPC_STATUS_PERMISSION_DENIED ? RPC_ROLE_ANYONE : RPC_ROLE_UNSET;
    const struct audit_trail_event event = {.operation = "XMPP/changePassword",
                                            .caller = iq_command_caller(f, role),
                                            .users = f->user,
                                            .status = status,
                                            .message = message};
    if (f->admin)
        admin_local_call_record(f->admin, &event, recorded);
    else if (recorded)
        loop_reply(im_worker_loop(f->worker), recorded);
}

static void account_change_done(struct session *s, struct span ticket, int rc,
                                const Store__Result *result)
{
    if (!xmpp_iq_is_done(rc, result) && s->frontend)
        account_audit(s->arg, RPC_STATUS_ABORTED, "the store did not take the new password",
                      NULL);
    xmpp_iq_done(s, ticket, rc, result);
}

static void account_change_put(struct iq_account_change *change)
{
    struct session *s = change->xmpp->session;
    CLEANUP(arena_done) struct arena arena = {0};
    Store__UserPut put = STORE__USER_PUT__INIT;

    put.mode = STORE__USER_PUT__MODE__REPLACE;
    put.user = arena_text(&arena, session_user(s));
    put.verifiers = change->set.pointers;
    put.n_verifiers = change->set.count;
    session_put_user(s, change->n, &put, strbuf_span(&change->ticket), account_change_done);
}

static uint64_t account_now_ms(const struct xmpp_session *f)
{
    return loop_now_ms(im_worker_loop(f->worker));
}

/* A wrong old_password counts as a failed login. */
static void account_change_refuse_old(const struct iq_account_change *change)
{
    const struct xmpp_session *f = change->xmpp;
    auth_penalty_failed(f->penalty, span_text(f->user), &f->peer, account_now_ms(f));
    account_audit(f, RPC_STATUS_PERMISSION_DENIED, "the current password is wrong", NULL);
    account_change_fail(change, STANZA_ERROR_NOT_AUTHORIZED);
}

static void account_change_recorded(struct message *message, void *owner)
{
    struct iq_account_change *change =
        CONTAINER_OF(message, struct iq_account_change, job.done);
    (void)owner;

    if (change->xmpp) {
        change->xmpp->account_change = NULL;
        account_change_put(change);
    }
    account_change_free(change);
}

static void account_change_derived(struct message *message, void *owner)
{
    struct iq_account_change *change =
        CONTAINER_OF(message, struct iq_account_change, job.done);
    (void)owner;

    if (change->xmpp && !change->is_old_wrong && change->rc >= 0) {
        /* Before the commit, because a session that ends meanwhile gets no result. */
        change->is_audited = true;
        message->deliver = account_change_recorded;
        account_audit(change->xmpp, RPC_STATUS_OK, NULL, message);
        return;
    }
    if (change->xmpp) {
        change->xmpp->account_change = NULL;
        if (change->is_old_wrong)
            account_change_refuse_old(change);
        else /* SASLprep rejects the password, or it is too long */
            account_change_fail(change, STANZA_ERROR_NOT_ACCEPTABLE);
    }
    account_change_free(change);
}

/* The pool or the loop has stopped, so the front end no longer exists. */
static void account_change_dropped(struct message *message)
{
    account_change_free(CONTAINER_OF(message, struct iq_account_change, job.done));
}

/* The local part of the user's own address. */
static struct span account_local(const struct xmpp_session *f)
{
    const struct span user = span_text(f->user);
    return span_first(user, span_index(user, '@'));
}

static void account_refuse(const struct xmpp_iq *iq, enum stanza_error_condition condition,
                           const char *text, const char *audit_message)
{
    account_audit(iq->xmpp, RPC_STATUS_PERMISSION_DENIED, audit_message, NULL);
    xmpp_iq_fail_with(iq, stanza_error_node(iq->arena, condition, text));
}

/* Refuses the request with the form that asks for the current password.
 *
 * Clients with FAST tokens, such as Conversations, do not show that form, and use their stored
 * password only when the token fails. So the token is invalidated and the stream is reset. The
 * client then logs in with the password, and its user's next attempt succeeds. */
static void account_ask_for_password(const struct xmpp_iq *iq)
{
    struct xmpp_session *f = iq->xmpp;
    const bool is_fast = f->login.kind == XMPP_LOGIN_FAST;
    const char *text = is_fast ? "Try again when your client has reconnected"
                               : "Enter your current password to change it";
    struct xml_node *reply = stanza_new(iq->arena, STANZA_IQ, STANZA_ERROR, iq->stanza->to,
                                        iq->stanza->from, iq->stanza->id);

    xml_node_add(reply, register_stanza_change_form(iq->arena, account_local(f)));
    xml_node_add(reply, stanza_error_node(iq->arena, STANZA_ERROR_NOT_AUTHORIZED, text));
    account_audit(f, RPC_STATUS_PERMISSION_DENIED, "the login did not use the password", NULL);
    xmpp_iq_write(iq, reply);
    session_handled(f->session, iq->n);
    if (!is_fast)
        return;
    fast_token_invalidate(im_replica(f->im), im_worker_loop(f->worker), f->user,
                          span_of(f->login.agent, sizeof(f->login.agent)));
    xmpp_session_fail(f, STREAM_ERROR_RESET, "log in with your password to change it");
}

/* Whether the login has proved the current password, or old_password may be checked now.
 * Otherwise it refuses the request. verifier: of the current password, or NULL. */
static bool account_admit(const struct xmpp_iq *iq, struct span old_password,
                          const struct scram_verifier *verifier)
{
    const struct xmpp_session *f = iq->xmpp;
    uint64_t delay_ms = 0;
    const struct credential_policy_use use = {CREDENTIAL_PASSWORD, CREDENTIAL_AT_CHAT, &f->peer,
                                              f->user};
    const struct credential_policy_refusal refusal =
        credential_policy_check(xmpp_iq_view(iq), use);

    if (!refusal.reason && old_password.size == 0 && f->login.kind == XMPP_LOGIN_PASSWORD)
        return true;
    if (!verifier)
        account_refuse(iq, STANZA_ERROR_NOT_AUTHORIZED,
                       "Only an administrator can set your first password",
                       "the account has no password");
    else if (refusal.reason)
        account_refuse(iq, STANZA_ERROR_NOT_AUTHORIZED, refusal.text,
                       refusal.reason == LOGIN_REASON_SSO_ONLY ? "single sign-on only"
                                                               : "the client is outside");
    else if (old_password.size == 0)
        account_ask_for_password(iq);
    else if (auth_penalty_ask_within(f->penalty, span_text(f->user), &f->peer,
                                     account_now_ms(f), 0, &delay_ms) < 0)
        account_refuse(iq, STANZA_ERROR_RESOURCE_CONSTRAINT,
                       "Too many wrong passwords; try again later", "too many wrong passwords");
    else
        return true;
    return false;
}

static void account_change_start(struct xmpp_iq *iq, const struct register_stanza *wanted)
{
    struct xmpp_session *f = iq->xmpp;
    const struct span password = wanted->password;
    struct cluster_settings settings;
    struct auth_account account = {0};
    struct object_error error;
    if (auth_account_find(xmpp_iq_view(iq), AUTH_ACCOUNT_ADDRESS, iq->requester, iq->arena,
                          &account) == 1 &&
        account.uses_ldap) {
        xmpp_iq_fail(iq, STANZA_ERROR_NOT_ALLOWED); /* LDAP manages the password */
        return;
    }
    const struct scram_verifier *verifier = auth_account_verifier(&account, 0);
    if (!account_admit(iq, wanted->old_password, verifier))
        return;
    directory_password_settings(xmpp_iq_view(iq), f->user, &settings);
    if (!directory_password_check(&settings, password,
                                  account.name ? account.directory.user_id : "", f->user,
                                  &error)) {
        xmpp_iq_fail_with(iq, stanza_error_node(iq->arena, STANZA_ERROR_NOT_ACCEPTABLE,
                                                arena_text(iq->arena, span_text(error.text))));
        return;
    }

    struct iq_account_change *change = mem_zeroed(1, sizeof(*change));
    *change = (struct iq_account_change){
        .job = {.done = {.deliver = account_change_derived, .discard = account_change_dropped},
                .work = account_change_work,
                .home = im_worker_loop(f->worker)},
        .xmpp = f,
        .n = iq->n,
        .iterations = settings.auth_iterations,
        .password = mem_text(password.ptr, password.size),
        .password_size = password.size};
    if (verifier && wanted->old_password.size > 0) {
        strbuf_add(&change->old_password, wanted->old_password);
        change->old_verifier = *verifier;
    }
    entropy_fill(change->salts, sizeof(change->salts));
    xmpp_iq_ticket(iq, &change->ticket);
    if (pool_submit(f->pool, &change->job) < 0) {
        account_change_free(change);
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
        return;
    }
    f->account_change = change;
    session_defer(f->session, iq->n);
}

void iq_account_cancel(struct xmpp_session *f, bool has_session)
{
    struct iq_account_change *change = f->account_change;
    if (!change)
        return;
    f->account_change = NULL;
    if (change->is_audited && f->session)
        account_audit(f, RPC_STATUS_ABORTED, "the stream ended before the change", NULL);
    if (has_session)
        account_change_fail(change, STANZA_ERROR_RESOURCE_CONSTRAINT);
    change->xmpp = NULL;
}

static bool account_is_own(const struct xmpp_session *f, struct span username)
{
    struct address_part storage;
    struct span local;
    return address_local(username, &storage, &local) == 0 &&
           span_equal(local, account_local(f));
}

/* Deletes the user's own account through the admin API, if the settings allow it. */
static void account_remove(struct xmpp_iq *iq)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, xmpp_iq_view(iq));
    if (settings.has_removal && iq->xmpp->admin)
        iq_command_remove_account(iq);
    else
        xmpp_iq_fail(iq, STANZA_ERROR_NOT_ALLOWED);
}

static void account_set(struct xmpp_iq *iq, const struct register_stanza *wanted)
{
    if (iq->xmpp->login.device_password) {
        account_refuse(iq, STANZA_ERROR_FORBIDDEN, "A device password opens only chat",
                       "the login used a device password");
        return;
    }
    switch (wanted->request) {
    case REGISTER_STANZA_MALFORMED:
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    case REGISTER_STANZA_REMOVE:
        account_remove(iq);
        return;
    case REGISTER_STANZA_PASSWORD:
        break;
    }
    if (!account_is_own(iq->xmpp, wanted->username))
        xmpp_iq_fail(iq, STANZA_ERROR_NOT_ALLOWED);
    else if (iq->xmpp->account_change) /* one at a time */
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
    else
        account_change_start(iq, wanted);
}

static void account_wipe_text(const struct xml_node *element)
{
    for (const struct xml_node *c = element ? element->first_child : NULL; c; c = c->next)
        account_wipe(c->text);
}

static void account_wipe_field(const struct xml_node *form, const char *var)
{
    const struct xml_node *field = form ? dataform_field(form, var) : NULL;
    account_wipe_text(field ? xml_node_child(field, "value", XMPP_NS_DATA) : NULL);
}

/* Wipes the passwords in the stanza, whose arena is freed without wiping. */
static void account_wipe_stanza(const struct xml_node *payload,
                                const struct register_stanza *wanted)
{
    account_wipe_text(xml_node_child(payload, "password", XMPP_NS_REGISTER));
    account_wipe_field(dataform_find(payload), "password");
    account_wipe_field(dataform_find(payload), "old_password");
    if (wanted->request == REGISTER_STANZA_PASSWORD) { /* copies, if the text was split */
        account_wipe(wanted->password);
        account_wipe(wanted->old_password);
    }
}

void iq_account_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct register_stanza wanted;

    if (iq->stanza->type == STANZA_GET) {
        xmpp_iq_result(iq, register_stanza_form(iq->arena, account_local(iq->xmpp)));
        return;
    }
    register_stanza_parse(payload, iq->arena, &wanted);
    account_set(iq, &wanted);
    account_wipe_stanza(payload, &wanted);
}
