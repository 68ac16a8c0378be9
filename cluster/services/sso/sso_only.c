/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/sso/sso_only.h"

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/ldap/ldap_auth.h"
#include "cluster/services/sso/sso_site.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/rpc_message.h"

enum { LOCKOUTS_MAX = 1000 };

/* The gravest first. */
enum lockout_loss {
    LOCKOUT_EVERYTHING,
    LOCKOUT_CONSOLE,
    LOCKOUT_SIP_PASSWORD,
    LOCKOUT_PASSWORD,
    LOCKOUT_NOTHING
};

static const struct {
    const char *code, *text;
} lockout_losses[LOCKOUT_NOTHING] = {
    [LOCKOUT_EVERYTHING] = {"everything", "every login"},
    [LOCKOUT_CONSOLE] = {"console", "the console"},
    [LOCKOUT_SIP_PASSWORD] = {"sip-password", "the SIP password"},
    [LOCKOUT_PASSWORD] = {"password", "the password"},
};

static bool lockout_is_recovery_user(const Admin__SingleSignOn *sso, const char *address)
{
    for (size_t i = 0; i < sso->n_recovery_users; i++)
        if (strcmp(sso->recovery_users[i], address) == 0)
            return true;
    return false;
}

bool sso_only_refuses(const Admin__SingleSignOn *sso, const char *address, bool is_sip)
{
    return sso->only && !(is_sip && sso->sip_passwords) &&
           !lockout_is_recovery_user(sso, address);
}

/* ---- Lockouts --------------------------------------------------------------------------- */

struct lockout_scan {
    const struct statedb_view *view;
    const Admin__SingleSignOn *sso;
    uint8_t sso_field;  /* as in directory_login_policy */
    bool has_telephony; /* whose tokens may come from single sign-on */
    enum lockout_loss wanted;
};

bool sso_only_is_matched(const Admin__IdentityProvider *provider, const Admin__EndUser *user)
{
    if (strcmp(provider->user_field, "mail") == 0)
        return user->mail[0];
    if (strcmp(provider->user_field, "directory-uri") == 0)
        return user->directory_uri[0];
    return strcmp(provider->user_field, "user-principal-name") != 0 ||
           user->user_principal_name[0];
}

static enum lockout_loss lockout_loss_of(const struct lockout_scan *scan,
                                         const struct directory_index_facts *user)
{
    const bool has_password =
        user->login.verifier_kinds ||
        (user->ldap_directory[0] && ldap_auth_is_enabled(scan->view, user->ldap_directory));
    if (has_password && !scan->has_telephony && !(user->login.sso_fields & scan->sso_field))
        return LOCKOUT_EVERYTHING;
    if (has_password && user->login.role != RPC_ROLE_UNSET &&
        !(scan->sso->provider[0] && scan->sso->console))
        return LOCKOUT_CONSOLE;
    if (!(user->flags & DIRECTORY_INDEX_NO_SIP_PASSWORD) && !scan->sso->sip_passwords)
        return LOCKOUT_SIP_PASSWORD;
    return has_password ? LOCKOUT_PASSWORD : LOCKOUT_NOTHING;
}

static bool lockout_is_wanted(const struct directory_index_facts *users, void *arg)
{
    const struct lockout_scan *scan = arg;
    return lockout_loss_of(scan, users) == scan->wanted;
}

static struct lockout_scan lockout_scan_new(const struct statedb_view *view,
                                            const Admin__SingleSignOn *sso, struct arena *arena)
{
    struct lockout_scan scan = {.view = view,
                                .sso = sso,
                                .has_telephony =
                                    object_store_any(view, &kinds_telephony_cluster) == 1};
    const Admin__IdentityProvider *provider = NULL;
    struct cluster_settings settings;

    cluster_settings_get(&settings, view);
    if (settings.oauth_enabled && sso->provider[0] &&
        OBJECT_READ(view, kinds_sso_provider, span_text(sso->provider), arena, &provider) == 1)
        scan.sso_field = directory_login_field_bit(provider->user_field);
    return scan;
}

/* NULL after a store error. */
static Admin__Lockouts *lockout_list(const struct statedb_view *view,
                                     const Admin__SingleSignOn *sso, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf summary = {0};
    struct lockout_scan scan = lockout_scan_new(view, sso, arena);
    struct directory_index_query query = {.without =
                                              DIRECTORY_INDEX_REMOTE | DIRECTORY_INDEX_DISABLED,
                                          .accepts = lockout_is_wanted,
                                          .arg = &scan,
                                          .except = sso->recovery_users,
                                          .except_count = sso->n_recovery_users};
    Admin__Lockouts *list = RPC_MESSAGE_NEW(arena, admin__lockouts);

    directory_terms_want_all(query.clauses, arena);
    list->users = arena_zeroed(arena, LOCKOUTS_MAX * sizeof(void *));
    for (; scan.wanted < LOCKOUT_NOTHING; scan.wanted++) {
        struct directory_index_result found;
        query.max = LOCKOUTS_MAX - list->n_users + 1; /* the summary names the first */
        if (directory_index_search(view, &query, arena, &found) < 0)
            return NULL;
        if (found.count == 0)
            continue;
        list->total += found.total;
        strbuf_printf(&summary, "%s%.40s", summary.size ? "; " : "",
                      arena_text(arena, found.addresses[0]));
        if (found.total > 1)
            strbuf_printf(&summary, " and %llu more", (unsigned long long)found.total - 1);
        strbuf_printf(&summary, " would lose %s", lockout_losses[scan.wanted].text);
        for (size_t i = 0; i < found.count && list->n_users < LOCKOUTS_MAX; i++) {
            Admin__Lockout *row = RPC_MESSAGE_NEW(arena, admin__lockout);
            row->user = arena_text(arena, found.addresses[i]);
            row->loses = UNCONST(lockout_losses[scan.wanted].code);
            list->users[list->n_users++] = row;
        }
    }
    list->summary = arena_text(arena, strbuf_span(&summary));
    utf8_repair(list->summary);
    return list;
}

void sso_only_list_lockouts(struct rpc_call *call, const Admin__ListLockoutsRequest *request)
{
    (void)request;
    if (!services_context_has_directory(call))
        return;
    const struct statedb_view *view = services_context_view(call);
    const Admin__Lockouts *list =
        lockout_list(view, sso_site_settings(view, &call->arena), &call->arena);
    if (list)
        rpc_call_finish(call, &list->base);
    else
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "the store cannot be read");
}

/* ---- The configuration ------------------------------------------------------------------ */

static bool lockout_resolve_recovery_users(struct object_edit *edit, Admin__SingleSignOn *sso)
{
    char **addresses = arena_zeroed(edit->arena, (sso->n_recovery_users + 1) * sizeof(char *));

    for (size_t i = 0; i < sso->n_recovery_users; i++) {
        Admin__EndUser *user = NULL;
        if (directory_user_find(edit->view, span_text(sso->recovery_users[i]), edit->arena,
                                &user) != 1)
            return object_value_fail(
                &edit->error, RPC_STATUS_INVALID_ARGUMENT, "presencectl user list",
                "the recovery account \"%.200s\" is no user of this cluster",
                sso->recovery_users[i]);
        addresses[i] = user->address;
    }
    sso->recovery_users = addresses;
    return true;
}

bool sso_only_stage(struct object_edit *edit)
{
    Admin__SingleSignOn *sso = edit->object;
    const Admin__SingleSignOn *former = edit->former;

    if (!lockout_resolve_recovery_users(edit, sso))
        return false;
    /* Lockouts are accepted anew each time. */
    if (!sso->only && former && former->only)
        sso->accept_lockouts = false;
    if (!sso->only || (former && former->only))
        return true;
    const Admin__Lockouts *list = lockout_list(edit->view, sso, edit->arena);
    if (!list)
        return object_value_fail(&edit->error, RPC_STATUS_UNAVAILABLE, NULL,
                                 "the store cannot be read");
    if (!sso->n_recovery_users)
        edit->warning = OBJECT_EDIT_EFFECT(edit, WARNING, NULL,
                                           "there is no recovery account, so nobody can use "
                                           "the console while the identity provider is down");
    return list->total == 0 || sso->accept_lockouts ||
           object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION,
                             "see presencectl sso lockouts, then add --accept-lockouts", "%s",
                             list->summary);
}

void sso_only_follow_user(const struct statedb_view *view, struct object_batch *batch,
                          const char *from, const char *to)
{
    Admin__SingleSignOn sso = *sso_site_settings(view, &batch->arena);
    size_t kept = 0;

    if (!lockout_is_recovery_user(&sso, from))
        return;
    for (size_t i = 0; i < sso.n_recovery_users; i++) {
        char *address = sso.recovery_users[i];
        if (strcmp(address, from) != 0)
            sso.recovery_users[kept++] = address;
        else if (to)
            sso.recovery_users[kept++] = UNCONST(to);
    }
    sso.n_recovery_users = kept;
    (void)object_batch_put(batch, &kinds_sso_settings, &sso, OBJECT_BATCH_REPLACE);
}
