/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/effects/lockout.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_factor.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/grant/grant_credential.h"
#include "cluster/services/ldap/ldap_auth.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/sso/sso_only.h"
#include "cluster/services/sso/sso_site.h"
#include "proto/auth/verifier_record.h"
#include "proto/rpc/object/kinds_access.h"
#include "proto/rpc/object/kinds_sso.h"
#include "replication/read/read.h"
#include "replication/read/read_cursor.h"

enum { LOCKOUT_NAMES_MAX = 5 };

#define LOCKOUT_HINT "presencectl on a node can still change it back"

void lockout_begin(struct lockout *l, struct rpc_call *call)
{
    const struct statedb_view *view = services_context_view(call);

    *l = (struct lockout){.call = call,
                          .view = view,
                          .before = {.sso = sso_site_settings(view, &call->arena),
                                     .requires_factor = directory_factor_is_required(view),
                                     .has_ldap_bind = ldap_auth_is_enabled(view, NULL)}};
    l->after = l->before;
}

void lockout_done(struct lockout *l)
{
    hashmap_done(&l->roles);
}

void lockout_set_role(struct lockout *l, struct span user, enum rpc_role role)
{
    const enum rpc_role present = directory_user_role(l->view, user);

    if (present == RPC_ROLE_UNSET ||
        (role != RPC_ROLE_UNSET && rpc_table_includes(role, present)))
        return;
    enum rpc_role *kept = arena_zeroed(&l->call->arena, sizeof(*kept));
    *kept = role;
    (void)hashmap_set(&l->roles, user, kept);
    l->demotes_admin = l->demotes_admin || present == RPC_ROLE_ADMIN;
}

struct lockout_rules *lockout_change_rules(struct lockout *l)
{
    l->has_new_rules = true;
    return &l->after;
}

/* ---- Logins ----------------------------------------------------------------------------- */

static bool lockout_has_sso(const struct lockout_rules *rules)
{
    return rules->sso->provider[0] && rules->sso->console;
}

static bool lockout_is_matched(const struct lockout *l, const struct lockout_rules *rules,
                               const Admin__EndUser *entry, struct arena *arena)
{
    const Admin__IdentityProvider *provider = rules->provider;

    if ((!provider || strcasecmp(provider->name, rules->sso->provider) != 0) &&
        OBJECT_READ(l->view, kinds_sso_provider, span_text(rules->sso->provider), arena,
                    &provider) != 1)
        return false;
    return sso_only_is_matched(provider, entry);
}

static bool lockout_can_log_in(const struct lockout *l, const struct lockout_rules *rules,
                               struct span user, const Store__UserRow *row)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    Admin__EndUser *stored = NULL;

    if (directory_user_of_account(l->view, user, row, &arena, &stored) != 1)
        return false;
    const Admin__EndUser *entry =
        rules->entry && span_is(user, rules->entry->address) ? rules->entry : stored;
    if (lockout_has_sso(rules) && lockout_is_matched(l, rules, entry, &arena))
        return true;
    if (entry->scim_password || sso_only_refuses(rules->sso, entry->address, false))
        return false;
    const bool is_bound =
        rules->has_ldap_bind && entry->ldap_directory[0] &&
        !(rules->unbound && strcasecmp(rules->unbound, entry->ldap_directory) == 0);
    /* Beside single sign-on, a password opens only an admin's local recovery login. */
    if (lockout_has_sso(rules) &&
        (!rules->sso->recovery_login || is_bound ||
         rpc_table_role_parse(span_text(row->role)) != RPC_ROLE_ADMIN))
        return false;
    const bool has_factor =
        directory_factor_of(row) && !(rules->factorless && span_is(user, rules->factorless));
    return (is_bound || entry->password[0] ||
            verifier_record_kinds(row->verifiers, row->n_verifiers)) &&
           (has_factor || !rules->requires_factor);
}

void lockout_promote(struct lockout *l, struct span user)
{
    READ_OWNED Store__UserRow *row = NULL;

    if (read_user(l->view, user, &row) == 1 && !row->is_disabled &&
        (!row->role[0] || row->is_team_role) && lockout_can_log_in(l, &l->after, user, row))
        l->has_successor = true;
}

/* ---- The caller ------------------------------------------------------------------------- */

/* The user who has logged in, or who has made the credential; or "". */
static const char *lockout_caller(const struct lockout *l)
{
    const struct object_kind *const kinds[] = {&kinds_access_token, &kinds_access_certificate};
    struct rpc_call *call = l->call;

    if (call->caller.session[0])
        return call->caller.name;
    for (size_t i = 0; call->caller.credential[0] && i < COUNT_OF(kinds); i++) {
        Admin__AdminCredential *known = NULL;
        if (object_store_read(l->view, kinds[i], span_text(call->caller.credential),
                              &call->arena, &known) == 1)
            return grant_credential_owner(l->view, known, &call->arena).address;
    }
    return "";
}

static void lockout_judge_caller(const struct lockout *l)
{
    struct rpc_call *call = l->call;
    const char *user = lockout_caller(l);
    const enum rpc_role *role = hashmap_find(&l->roles, span_text(user));
    READ_OWNED Store__UserRow *row = NULL;

    if (role && *role == RPC_ROLE_UNSET)
        (void)RPC_EFFECT(call, LOCKOUT, NULL,
                         "this locks you out: %s loses all administrative access at once",
                         user);
    else if (role && !rpc_table_includes(*role, call->caller.role))
        (void)RPC_EFFECT(call, LOCKOUT, NULL,
                         "this locks you out of your role: %s cannot take it back", user);
    else if (l->has_new_rules && call->caller.session[0] &&
             read_user(l->view, span_text(user), &row) == 1 &&
             lockout_can_log_in(l, &l->before, span_text(user), row) &&
             !lockout_can_log_in(l, &l->after, span_text(user), row))
        (void)RPC_EFFECT(call, LOCKOUT, NULL,
                         "this locks you out: %s can no longer log in to the console", user);
}

/* ---- The administrators ----------------------------------------------------------------- */

/* Finds all enabled users with the role admin, by address. */
static int lockout_find_admins(const struct lockout *l,
                               struct directory_index_result *ret_found)
{
    struct directory_index_query query = {
        .without = DIRECTORY_INDEX_REMOTE | DIRECTORY_INDEX_DISABLED | DIRECTORY_INDEX_ORDINARY,
        .without_roles = ~(1U << RPC_ROLE_ADMIN)};

    directory_terms_want_all(query.clauses, &l->call->arena);
    int rc = directory_index_search(l->view, &query, &l->call->arena, ret_found);
    while (rc == 0 && ret_found->total > query.max) {
        query.max = ret_found->total;
        rc = directory_index_search(l->view, &query, &l->call->arena, ret_found);
    }
    return rc;
}

static int lockout_judge_admins(const struct lockout *l)
{
    CLEANUP(strbuf_done) struct strbuf names = {0};
    size_t count = 0, kept_count = 0, usable_count = 0;
    struct directory_index_result admins;
    int rc = lockout_find_admins(l, &admins);

    for (size_t i = 0; rc >= 0 && i < admins.count; i++) {
        const struct span user = admins.addresses[i];
        READ_OWNED Store__UserRow *row = NULL;
        rc = read_user(l->view, user, &row);
        if (rc != 1)
            continue;
        const bool is_kept = !hashmap_find(&l->roles, user);
        if (is_kept && lockout_can_log_in(l, &l->after, user, row))
            return 0;
        kept_count += is_kept;
        usable_count += lockout_can_log_in(l, &l->before, user, row);
        if (count < LOCKOUT_NAMES_MAX)
            strbuf_printf(&names, "%s%.*s", count ? ", " : "", SPAN_ARG(user));
        else if (count == LOCKOUT_NAMES_MAX)
            strbuf_add_text(&names, ", ...");
        count++;
    }
    if (rc >= 0 && (usable_count > 0 || (count > 0 && kept_count == 0)))
        (void)RPC_EFFECT(
            l->call, LOCKOUT, LOCKOUT_HINT,
            "this locks the last administrator out (%s): nobody with the role admin "
            "can log in to the console afterwards",
            names.data);
    return rc;
}

bool lockout_judge(struct lockout *l)
{
    if (!l->has_new_rules && hashmap_count(&l->roles) == 0)
        return true;
    lockout_judge_caller(l);
    const int rc = l->has_new_rules || (l->demotes_admin && !l->has_successor)
                       ? lockout_judge_admins(l)
                       : 0;
    if (rc < 0)
        rpc_call_fail(l->call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    return rc >= 0;
}
