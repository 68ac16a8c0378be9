/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/oauth/oauth_check.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/ldap/ldap_auth.h"
#include "cluster/services/object/object_store.h"
#include "proto/auth/verifier_record.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "replication/read/read.h"
#include "replication/replica.h"

struct plain_domain {
    const struct statedb_view *view;
    const char *name;
    bool has_scram;
};

static bool oauth_check_needs_plain(const struct directory_index_facts *users, void *arg)
{
    const struct plain_domain *domain = arg;

    return strcmp(users->domain, domain->name) == 0 &&
           (!domain->has_scram || (users->ldap_directory[0] &&
                                   ldap_auth_is_enabled(domain->view, users->ldap_directory)));
}

static void oauth_check_mechanisms(struct check_report *c, const struct statedb_view *view,
                                   bool has_plain, bool has_scram)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct directory_domain_list domains = directory_domain_all(view, &arena);
    struct plain_domain domain = {.view = view};
    struct directory_index_query query = {
        .without = DIRECTORY_INDEX_REMOTE | DIRECTORY_INDEX_DISABLED |
                   DIRECTORY_INDEX_NOT_HOME | DIRECTORY_INDEX_IM_OFF,
        .accepts = oauth_check_needs_plain,
        .arg = &domain,
        .max = 1};
    bool has_findings = false;
    int rc = 0;

    directory_terms_want_all(query.clauses, &arena);
    for (size_t i = 0; !has_plain && rc == 0 && i < domains.count; i++) {
        struct directory_index_result users;
        domain.name = domains.names[i];
        domain.has_scram =
            has_scram && !directory_domain_uses_ldap(view, span_text(domain.name));
        rc = directory_index_search(view, &query, &arena, &users);
        has_findings |= users.count > 0;
        if (users.count > 0)
            check_report_add(c, "auth.plain", CHECK_REPORT_WARN,
                             "presencectl setting set auth.plain true",
                             "%s offers no PLAIN, so some users cannot log in to XMPP with a "
                             "password: %zu, such as %.*s",
                             domain.name, (size_t)users.total, SPAN_ARG(users.addresses[0]));
    }
    if (rc < 0)
        check_report_add(c, "auth.mechanisms", CHECK_REPORT_FAIL, NULL,
                         "the users cannot be read: %s", err_name(rc));
    else if (!has_findings)
        check_report_add(c, "auth.mechanisms", CHECK_REPORT_PASS, NULL,
                         "the offered SASL mechanisms lock out no user");
}

static void oauth_check_verifiers(struct check_report *c, const struct statedb_view *view,
                                  unsigned offered)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct directory_index_query query = {.without =
                                              DIRECTORY_INDEX_REMOTE | DIRECTORY_INDEX_DISABLED,
                                          .lacks_verifiers = offered,
                                          .max = 1};
    struct directory_index_result users;

    directory_terms_want_all(query.clauses, &arena);
    if (offered && directory_index_search(view, &query, &arena, &users) == 0 && users.count > 0)
        check_report_add(
            c, "auth.verifiers", CHECK_REPORT_WARN,
            "set auth.scram_mechanisms to none until they have logged in",
            "some SCRAM mechanisms are not offered, because users have imported credentials, "
            "until they log in with PLAIN or change their password: %zu, such as %.*s",
            (size_t)users.total, SPAN_ARG(users.addresses[0]));
}

void oauth_check_run(struct check_report *c)
{
    const struct services_context *services = c->services;
    const struct statedb_view *view = replica_view(services->replica);
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct cluster_settings settings;
    Admin__OauthClient **clients = NULL;
    size_t client_count = 0;
    cluster_settings_get(&settings, view);
    if (services->node->kind == NODE_CONFIG_CENTRAL) {
        const unsigned offered =
            verifier_record_named(span_text(settings.auth_scram_mechanisms));
        oauth_check_mechanisms(c, view, settings.auth_plain, offered != 0);
        oauth_check_verifiers(c, view, offered);
    }
    if (settings.oauth_enabled &&
        OBJECT_ALL(view, kinds_oauth_client, &arena, &clients, &client_count) >= 0 &&
        client_count == 0)
        check_report_add(c, "auth.oauth", CHECK_REPORT_WARN,
                         "presencectl oauthclient add NAME --redirect-uri URI",
                         "OAuth is enabled, but no client is registered");
}
