/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/factor_api.h"

#include "admin/access/factor_check.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_factor.h"
#include "cluster/services/directory/directory_search_rpc.h"
#include "cluster/services/grant/grant_credential.h"
#include "cluster/services/sso/sso_site.h"
#include "presenced/admin/v1/second_factor.rpc.h"
#include "proto/auth/totp.h"
#include "proto/http/http_params.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum {
    FACTOR_PAGE_DEFAULT = 100,
    FACTOR_PAGE_MAX = 1000,
    FACTOR_NAMES_MAX = 10, /* in a finding */
};

struct factor_call {
    struct factor_check check;
    Store__SecondFactorChange change;
    Admin__SecondFactor answer;
    uint8_t secret[TOTP_SECRET_SIZE];
};

static void factor_describe(struct rpc_call *call, const Store__UserRow *row,
                            Admin__SecondFactor *answer)
{
    const Store__SecondFactor *factor = directory_factor_of(row);

    answer->role = rpc_call_text(call, row->role);
    answer->enabled_us = factor ? factor->enabled_us : 0;
    answer->recovery_codes_left =
        factor ? TOTP_RECOVERY_COUNT - (unsigned)__builtin_popcount(factor->used_recovery_codes)
               : 0;
}

static struct factor_call *factor_call_new(struct rpc_call *call, const char *user)
{
    struct factor_call *c = arena_zeroed(&call->arena, sizeof(*c));

    c->check = (struct factor_check){.call = call, .user = rpc_call_text(call, user)};
    store__second_factor_change__init(&c->change);
    admin__second_factor__init(&c->answer);
    c->answer.user = UNCONST(c->check.user);
    call->user = c;
    return c;
}

/* For the caller's own factor. A token or a certificate has none. A name that fills its buffer
 * may be cut off. */
static struct factor_call *factor_call_of_caller(struct rpc_call *call)
{
    if (call->caller.session[0] && strlen(call->caller.name) + 1 < sizeof(call->caller.name))
        return factor_call_new(call, call->caller.name);
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl totp reset USER",
                  "only a user who has logged in can set up their own second factor");
    return NULL;
}

/* Some apps replace an entry that has the same label, and clusters can share their domain and
 * their name. So it ends in the first digits of the cluster's identity. */
static struct span factor_issuer(struct rpc_call *call)
{
    const struct statedb_view *view = services_context_view(call);
    const bool is_telephony = services_context_of(call)->node->kind == NODE_CONFIG_TELEPHONY;
    struct cluster_settings settings;

    cluster_settings_get(&settings, view);
    const char *name = settings.cluster_id;
    if (strcmp(name, "StandAloneCluster") == 0 || strchr(name, ':'))
        name = is_telephony ? "telephony" : "central";
    return span_text(arena_printf(&call->arena, "presenced %s %.6s", name,
                                  public_url_identity(view, &call->arena)));
}

static void factor_make_secret(struct factor_call *c)
{
    struct arena *arena = &c->check.call->arena;
    CLEANUP(strbuf_wipe) struct strbuf text = {0}, uri = {0};
    const struct span secret = span_of(c->secret, sizeof(c->secret));

    entropy_fill(c->secret, sizeof(c->secret));
    totp_secret_format(secret, &text);
    c->answer.secret = arena_text(arena, strbuf_span(&text));
    const struct span issuer = factor_issuer(c->check.call);
    strbuf_add_text(&uri, "otpauth://totp/");
    http_params_encode(&uri, issuer);
    strbuf_add_byte(&uri, ':');
    http_params_encode(&uri, span_text(c->check.user));
    strbuf_printf(&uri, "?secret=%s&issuer=", text.data);
    http_params_encode(&uri, issuer);
    c->answer.uri = arena_text(arena, strbuf_span(&uri));
    c->answer.n_recovery_codes = TOTP_RECOVERY_COUNT;
    c->answer.recovery_codes = arena_zeroed(arena, TOTP_RECOVERY_COUNT * sizeof(char *));
    for (unsigned n = 0; n < TOTP_RECOVERY_COUNT; n++) {
        CLEANUP(strbuf_wipe) struct strbuf code = {0};
        totp_recovery_code(secret, n, &code);
        c->answer.recovery_codes[n] = arena_text(arena, strbuf_span(&code));
    }
}

struct factor_credentials {
    const char *user;
    size_t count;
};

static void factor_count_credential(const struct object_kind *kind,
                                    const Admin__AdminCredential *credential,
                                    const struct grant_credential_owner *owner, void *arg)
{
    struct factor_credentials *made = arg;

    (void)kind;
    made->count += strcmp(owner->address, made->user) == 0 &&
                   grant_credential_role(credential, owner) != RPC_ROLE_UNSET;
}

static void factor_changed(struct rpc_call *call, const Store__Result *result)
{
    struct factor_call *c = call->user;
    const struct statedb_view *view = services_context_view(call);
    READ_OWNED Store__UserRow *row = NULL;

    if (result->outcome != STORE__RESULT__OUTCOME__DONE ||
        read_user(view, span_text(c->check.user), &row) != 1) {
        rpc_call_fail(call, RPC_STATUS_ABORTED, "presencectl totp list",
                      "the user or the second factor has changed meanwhile");
        return;
    }
    factor_describe(call, row, &c->answer);
    if (!directory_factor_of(row) && row->role[0] && directory_factor_is_required(view))
        c->answer.notice = RPC_EFFECT(
            call, WARNING, NULL,
            "a second factor is required, so the user's password no longer opens the console");
    struct factor_credentials made = {c->check.user, 0};
    grant_credential_each(view, factor_count_credential, &made);
    if (directory_factor_of(row) && made.count)
        c->answer.notice = RPC_EFFECT(
            call, WARNING, "see presencectl apitoken list and admincert list",
            "the API tokens and certificates that the user has made still work without a code");
    rpc_call_finish(call, &c->answer.base);
}

static void factor_propose(struct factor_call *c, Store__SecondFactorChange__Kind kind)
{
    Store__UserUpdate body = STORE__USER_UPDATE__INIT;

    c->change.kind = kind;
    if (kind != STORE__SECOND_FACTOR_CHANGE__KIND__REMOVE)
        c->change.secret = (ProtobufCBinaryData){.len = sizeof(c->secret), .data = c->secret};
    body.user = UNCONST(c->check.user);
    body.second_factor = &c->change;
    services_propose(c->check.call, STORE_COMMAND(USER_UPDATE, user_update, &body),
                     factor_changed);
}

/* ---- The caller's own factor ------------------------------------------------------------ */

static void factor_prepare(struct rpc_call *call,
                           const Admin__PrepareSecondFactorRequest *request)
{
    struct factor_call *c = factor_call_of_caller(call);
    READ_OWNED Store__UserRow *row = NULL;

    (void)request;
    if (!c)
        return;
    if (read_user(services_context_view(call), span_text(c->check.user), &row) == 1)
        factor_describe(call, row, &c->answer);
    factor_make_secret(c);
    rpc_call_finish(call, &c->answer.base);
}

static void factor_former_checked(struct factor_check *check, enum login_reason reason)
{
    struct factor_call *c = CONTAINER_OF(check, struct factor_call, check);

    c->change.factor_index = check->factor_index;
    if (reason == LOGIN_REASON_NONE || reason == LOGIN_REASON_NO_SECOND_FACTOR)
        factor_propose(c, c->change.kind);
    else if (reason == LOGIN_REASON_CODE_MISSING || reason == LOGIN_REASON_CODE_WRONG)
        rpc_call_fail(check->call, RPC_STATUS_PERMISSION_DENIED,
                      "give a code or a recovery code of the present one",
                      "the code of the second factor that is to be replaced or removed is "
                      "missing or wrong");
    else
        factor_check_fail(check, reason);
}

static void factor_enable(struct rpc_call *call,
                          const Admin__EnableSecondFactorRequest *request)
{
    struct factor_call *c = factor_call_of_caller(call);

    if (!c)
        return;
    if (!totp_secret_parse(span_text(request->secret), c->secret)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "take it from the reply of Prepare",
                      "the secret must have 32 characters of base32");
        return;
    }
    const struct totp_match match =
        totp_check(span_of(c->secret, sizeof(c->secret)), span_text(request->code),
                   wallclock_us() / 1000000);
    if (match.kind != TOTP_CODE) {
        rpc_call_fail(
            call, RPC_STATUS_INVALID_ARGUMENT,
            "enter the six digits that the app shows now, and check the device's clock",
            "the code does not match the new secret");
        return;
    }
    c->change.number = match.number;
    c->change.kind = STORE__SECOND_FACTOR_CHANGE__KIND__REPLACE;
    c->check.done = factor_former_checked;
    factor_check_begin(&c->check, request->former_code);
}

/* ---- Other users' factors --------------------------------------------------------------- */

/* Whoever finds an open console must not get rid of its user's factor without a code. */
static void factor_override(struct factor_call *c, Store__SecondFactorChange__Kind kind,
                            const char *code)
{
    const struct rpc_caller *caller = &c->check.call->caller;

    c->change.kind = kind;
    c->check.done = factor_former_checked;
    if (caller->session[0] && strcmp(caller->name, c->check.user) == 0)
        factor_check_begin(&c->check, code);
    else
        factor_propose(c, kind);
}

static void factor_reset(struct rpc_call *call, const Admin__SecondFactorRequest *request)
{
    const char *user = directory_account_jid(call, request->user);

    if (!user)
        return;
    struct factor_call *c = factor_call_new(call, user);
    factor_make_secret(c);
    factor_override(c, STORE__SECOND_FACTOR_CHANGE__KIND__SET, request->code);
}

static void factor_disable(struct rpc_call *call, const Admin__SecondFactorRequest *request)
{
    const char *user = directory_account_jid(call, request->user);

    if (user)
        factor_override(factor_call_new(call, user), STORE__SECOND_FACTOR_CHANGE__KIND__REMOVE,
                        request->code);
}

static void factor_list_add(struct rpc_call *call, Admin__SecondFactorList *list,
                            struct span user, const Store__UserRow *row)
{
    Admin__SecondFactor *one = RPC_MESSAGE_NEW(&call->arena, admin__second_factor);

    one->user = arena_text(&call->arena, user);
    factor_describe(call, row, one);
    list->second_factors[list->n_second_factors++] = one;
}

/* Answers with those of the users who exist. */
static void factor_list_found(struct rpc_call *call,
                              const struct directory_search_rpc_page *page)
{
    Admin__SecondFactorList list = ADMIN__SECOND_FACTOR_LIST__INIT;
    int rc = 0;

    list.second_factors = arena_zeroed(&call->arena, (page->count + 1) * sizeof(void *));
    list.next_page_token = page->next_token;
    for (size_t i = 0; rc >= 0 && i < page->count; i++) {
        READ_OWNED Store__UserRow *row = NULL;
        rc = read_user(services_context_view(call), page->addresses[i], &row);
        if (rc == 1)
            factor_list_add(call, &list, page->addresses[i], row);
    }
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read: %s",
                      err_name(rc));
    else
        rpc_call_finish(call, &list.base);
}

static void factor_list(struct rpc_call *call, const Admin__ListSecondFactorsRequest *request)
{
    const struct span own = span_text(call->caller.name);
    struct directory_index_query query = {
        .without = DIRECTORY_INDEX_REMOTE | DIRECTORY_INDEX_ORDINARY,
        .after = arena_copy(&call->arena, span_text(request->page_token)),
        .max = request->page_size ? MIN(request->page_size, FACTOR_PAGE_MAX)
                                  : FACTOR_PAGE_DEFAULT};

    if (!services_context_has_directory(call))
        return;
    directory_terms_want_all(query.clauses, &call->arena);
    if (call->caller.role == RPC_ROLE_ADMIN)
        directory_search_rpc_run(call, &query, factor_list_found);
    else
        factor_list_found(
            call, &(struct directory_search_rpc_page){.addresses = &own,
                                                      .count = call->caller.session[0] ? 1 : 0,
                                                      .next_token = UNCONST("")});
}

/* ---- The check -------------------------------------------------------------------------- */

static void factor_check_users(struct check_report *report)
{
    const struct statedb_view *view = replica_view(report->services->replica);
    CLEANUP(strbuf_done) struct strbuf names = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    struct directory_index_query query = {
        .without = DIRECTORY_INDEX_REMOTE | DIRECTORY_INDEX_DISABLED | DIRECTORY_INDEX_ORDINARY,
        .max = SIZE_MAX};
    struct directory_index_result found;
    size_t count = 0;

    if (!directory_factor_is_required(view))
        return;
    directory_terms_want_all(query.clauses, &arena);
    int rc = directory_index_search(view, &query, &arena, &found);
    for (size_t i = 0; rc >= 0 && i < found.count; i++) {
        READ_OWNED Store__UserRow *row = NULL;
        const struct span user = found.addresses[i];
        rc = read_user(view, user, &row);
        if (rc == 1 && row->role[0] && !directory_factor_of(row) &&
            sso_site_allows_admin_password(view, user) && count++ < FACTOR_NAMES_MAX)
            strbuf_printf(&names, "%s%.*s", names.size ? ", " : "", SPAN_ARG(user));
    }
    if (count)
        check_report_add(report, "auth.second_factor", CHECK_REPORT_WARN,
                         "presencectl totp reset USER",
                         "users with a role who lack the required second factor (%zu): %s",
                         count, names.data);
    else if (rc >= 0)
        check_report_add(report, "auth.second_factor", CHECK_REPORT_PASS, NULL,
                         "no password opens the console without a second factor");
}

static const struct rpc_method factor_methods[] = {
    ADMIN_METHOD(SecondFactorService_Prepare, VIEWER, factor_prepare),
    ADMIN_METHOD(SecondFactorService_Enable, VIEWER, factor_enable),
    ADMIN_METHOD(SecondFactorService_List, VIEWER, factor_list),
    ADMIN_METHOD(SecondFactorService_Reset, ADMIN, factor_reset),
    ADMIN_METHOD(SecondFactorService_Disable, ADMIN, factor_disable),
};

static const struct check_report_family factor_checks[] = {{"auth", factor_check_users, false}};

const struct services_module factor_api_module = {SERVICES_METHODS(factor_methods),
                                                  SERVICES_CHECKS(factor_checks)};
