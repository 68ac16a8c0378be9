/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/oauth/oauth_rule.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "replication/replica.h"

#define RULE_FINDING "sso.login_rule"

struct login_rule oauth_rule_read(const struct statedb_view *view, struct arena *arena)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    struct login_rule rule = {settings.oauth_required_acr, settings.oauth_required_amr,
                              (settings.oauth_login_age_max_ms + 999) / 1000};
    if (!login_rule_is_set(&rule))
        return (struct login_rule){"", "", 0};
    rule.acr = arena_text(arena, span_text(rule.acr));
    rule.amr = arena_text(arena, span_text(rule.amr));
    return rule;
}

/* Returns whether there was anything to report. */
static bool rule_check_issuer(struct check_report *c, const struct login_rule *rule,
                              const char *issuer, enum oauth_keys_login login)
{
    const struct jwt_login password = {.time_s = 1, .amr = JWT_LOGIN_PASSWORD};
    if (login == OAUTH_KEYS_LOGIN_UNKNOWN)
        check_report_add(c, RULE_FINDING, CHECK_REPORT_FAIL, "upgrade that cluster",
                         "the tokens of %s are refused, because its release does not record "
                         "how a user logged in",
                         issuer);
    else if (login == OAUTH_KEYS_LOGIN_PASSWORD &&
             login_rule_check(rule, &password, 1) != LOGIN_RULE_MET)
        check_report_add(
            c, RULE_FINDING, CHECK_REPORT_FAIL,
            "run there: presencectl sso update --provider NAME",
            "the tokens of %s are refused, because it has no identity provider, "
            "and a password does not meet oauth.required_acr or oauth.required_amr",
            issuer);
    else
        return false;
    return true;
}

static bool rule_check_telephony(struct check_report *c, const struct login_rule *rule,
                                 const Admin__TelephonyCluster *cluster)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf name = {0};
    struct oauth_key_list keys;
    strbuf_printf(&name, "the telephony cluster %s", cluster->name);
    (void)oauth_keys_list(replica_view(c->services->replica), span_text(cluster->uuid), &arena,
                          &keys);
    if (keys.count > 0)
        return rule_check_issuer(c, rule, name.data, keys.rows[0]->issuer_login);
    if (cluster->uds_tokens)
        check_report_add(c, RULE_FINDING, CHECK_REPORT_FAIL,
                         "let its users get their tokens from this cluster, or remove the "
                         "requirement",
                         "the tokens of %s are refused, because a token that is verified "
                         "through UDS, as a Unified CM's is, does not show how the user logged "
                         "in",
                         name.data);
    return cluster->uds_tokens;
}

void oauth_rule_check(struct check_report *c)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct statedb_view *view = replica_view(c->services->replica);
    const struct login_rule rule = oauth_rule_read(view, &arena);
    if (!login_rule_is_set(&rule))
        return;
    bool has_findings = oauth_keys_is_enabled(view) &&
                        rule_check_issuer(c, &rule, "this cluster", oauth_keys_login(view));
    OBJECT_EACH (kinds_telephony_cluster, cluster, view, NULL)
        has_findings |= rule_check_telephony(c, &rule, cluster);
    if (!has_findings)
        check_report_add(c, RULE_FINDING, CHECK_REPORT_PASS, NULL,
                         "every issuer of tokens can show what is required of a login");
}
