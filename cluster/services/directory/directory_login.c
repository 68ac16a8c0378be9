/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_login.h"

#include "base/util/cleanup.h"
#include "base/util/fnv.h"
#include "base/util/macros.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/object/object_store.h"
#include "proto/auth/verifier_record.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_sso.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "replication/replica.h"

enum { FIELD_ALWAYS = 1, FIELD_MAIL = 2, FIELD_URI = 4, FIELD_UPN = 8 };

struct directory_login_facts directory_login_facts(const Admin__EndUser *entry,
                                                   const Store__UserRow *account)
{
    return (struct directory_login_facts){
        .blocker = (uint8_t)login_reason_of_entry(entry),
        .role = (uint8_t)rpc_table_role_parse(span_text(account->role)),
        .verifier_kinds =
            (uint8_t)verifier_record_kinds(account->verifiers, account->n_verifiers),
        .is_synced = entry->ldap_directory[0],
        .sso_fields = (uint8_t)(FIELD_ALWAYS | (entry->mail[0] ? FIELD_MAIL : 0) |
                                (entry->directory_uri[0] ? FIELD_URI : 0) |
                                (entry->user_principal_name[0] ? FIELD_UPN : 0))};
}

uint8_t directory_login_field_bit(const char *user_field)
{
    if (strcmp(user_field, "mail") == 0)
        return FIELD_MAIL;
    if (strcmp(user_field, "directory-uri") == 0)
        return FIELD_URI;
    return strcmp(user_field, "user-principal-name") == 0 ? FIELD_UPN : FIELD_ALWAYS;
}

struct directory_login_policy directory_login_policy(const struct services_context *services)
{
    const struct statedb_view *view = replica_view(services->replica);
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct span name = SPAN(OBJECT_SINGLETON_NAME);
    const Admin__LdapAuthentication *ldap = NULL;
    const Admin__SingleSignOn *sso = NULL;
    const Admin__IdentityProvider *provider = NULL;
    struct cluster_settings settings;
    struct directory_login_policy policy = {
        .has_ldap_bind =
            OBJECT_READ(view, kinds_ldap_authentication, name, &arena, &ldap) == 1 &&
            ldap->enabled,
        .is_telephony = services->node->kind == NODE_CONFIG_TELEPHONY,
        .has_telephony = object_store_any(view, &kinds_telephony_cluster) == 1};

    if (OBJECT_READ(view, kinds_sso_settings, name, &arena, &sso) != 1)
        return policy;
    policy.is_sso_only = sso->only;
    for (size_t i = 0; i < MIN(sso->n_recovery_users, COUNT_OF(policy.recovery_users)); i++)
        policy.recovery_users[i] = fnv_64_add(FNV_64_START, span_text(sso->recovery_users[i]));
    cluster_settings_get(&settings, view);
    if (settings.oauth_enabled && sso->provider[0] &&
        OBJECT_READ(view, kinds_sso_provider, span_text(sso->provider), &arena, &provider) == 1)
        policy.sso_field = directory_login_field_bit(provider->user_field);
    return policy;
}

static bool login_allows_password(const char *address,
                                  const struct directory_login_policy *policy)
{
    if (!policy->is_sso_only)
        return true;
    const uint64_t hash = fnv_64_add(FNV_64_START, span_text(address));
    for (size_t i = 0; i < COUNT_OF(policy->recovery_users); i++)
        if (policy->recovery_users[i] == hash)
            return true;
    return false;
}

struct directory_login directory_login_decide(struct directory_login_facts facts,
                                              const char *address,
                                              const struct directory_login_policy *policy)
{
    const bool allows_password = login_allows_password(address, policy);
    const bool has_bind = facts.is_synced && policy->has_ldap_bind;
    struct directory_login login = {.by_password =
                                        allows_password && !has_bind && facts.verifier_kinds,
                                    .by_ldap = allows_password && has_bind,
                                    .by_sso = facts.sso_fields & policy->sso_field};

    if (!login.by_password && !login.by_ldap)
        login.without_tokens =
            allows_password ? LOGIN_REASON_NO_PASSWORD : LOGIN_REASON_SSO_ONLY;
    /* The users of a telephony cluster log in there without IM. */
    if (facts.blocker && !(policy->is_telephony && facts.blocker == LOGIN_REASON_IM_DISABLED))
        login.state = facts.blocker;
    else if (login.without_tokens && !login.by_sso)
        login.state = policy->has_telephony ? (unsigned)DIRECTORY_LOGIN_TELEPHONY_ONLY
                                            : (unsigned)login.without_tokens;
    return login;
}

const char *directory_login_state_name(unsigned state)
{
    if (state == DIRECTORY_LOGIN_TELEPHONY_ONLY)
        return "telephony-only";
    return state ? login_reason_row((enum login_reason)state)->code : "active";
}
