/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_login.h"

#include "base/util/cleanup.h"
#include "cluster/services/object/object_store.h"
#include "proto/auth/verifier_record.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_sso.h"
#include "proto/rpc/object/kinds_telephony.h"

struct directory_login_facts directory_login_facts(const Admin__EndUser *entry,
                                                   const Store__UserRow *account)
{
    return (struct directory_login_facts){
        .blocker = (uint8_t)login_reason_of_entry(entry),
        .role = (uint8_t)rpc_table_role_parse(span_text(account->role)),
        .verifier_kinds =
            (uint8_t)verifier_record_kinds(account->verifiers, account->n_verifiers),
        .is_synced = entry->ldap_directory[0]};
}

struct directory_login_policy directory_login_policy(const struct statedb_view *view)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct span name = SPAN(OBJECT_SINGLETON_NAME);
    const Admin__LdapAuthentication *ldap = NULL;
    const Admin__SingleSignOn *sso = NULL;
    struct directory_login_policy policy = {
        .has_ldap_bind =
            OBJECT_READ(view, kinds_ldap_authentication, name, &arena, &ldap) == 1 &&
            ldap->enabled,
        .has_tokens =
            OBJECT_READ(view, kinds_sso_settings, name, &arena, &sso) == 1 && sso->provider[0]};

    policy.has_tokens |= object_store_any(view, &kinds_telephony_cluster) == 1;
    return policy;
}

enum login_reason directory_login_state(struct directory_login_facts facts,
                                        struct directory_login_policy policy)
{
    if (facts.blocker)
        return (enum login_reason)facts.blocker;
    return facts.verifier_kinds || (facts.is_synced && policy.has_ldap_bind) ||
                   policy.has_tokens
               ? LOGIN_REASON_NONE
               : LOGIN_REASON_NO_PASSWORD;
}

const char *directory_login_state_name(enum login_reason state)
{
    return state ? login_reason_row(state)->code : "active";
}
