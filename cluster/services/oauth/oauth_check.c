/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/oauth/oauth_check.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/ldap/ldap_auth.h"
#include "proto/auth/address.h"
#include "proto/auth/verifier_record.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "replication/read/read.h"
#include "replication/replica.h"

/* The affected users of one domain. */
struct lockout {
    size_t count;
    const char *example;
};

struct lockout_domain {
    bool has_scram;
    struct lockout by_plain; /* users who need PLAIN while it is off */
};

struct lockout_scan {
    const struct statedb_view *view;
    struct arena arena;
    struct directory_domain_list names;
    struct lockout_domain *domains; /* parallel to names */
    const char *directory;          /* the last LDAP user's; uses_ldap caches its setting */
    bool uses_ldap;
};

static void lockout_add(struct lockout_scan *scan, struct lockout *lockout, const char *address)
{
    if (lockout->count++ == 0)
        lockout->example = arena_text(&scan->arena, span_text(address));
}

static void lockout_scan_user(struct lockout_scan *scan, const Admin__EndUser *user)
{
    if (user->ldap_directory[0] && strcmp(user->ldap_directory, scan->directory) != 0) {
        scan->directory = arena_text(&scan->arena, span_text(user->ldap_directory));
        scan->uses_ldap = ldap_auth_is_enabled(scan->view, scan->directory);
    }
    const bool uses_ldap = user->ldap_directory[0] && scan->uses_ldap;
    for (size_t i = 0; directory_user_has_im(user) && i < scan->names.count; i++) {
        struct lockout_domain *domain = &scan->domains[i];
        if (!span_is(address_domain_of(span_text(user->address)), scan->names.names[i]))
            continue;
        if (uses_ldap || !domain->has_scram)
            lockout_add(scan, &domain->by_plain, user->address);
    }
}

/* Returns whether there was anything to report. */
static bool lockout_report(struct check_report *c, struct lockout_scan *scan, size_t n)
{
    const struct lockout_domain *domain = &scan->domains[n];
    const char *name = scan->names.names[n];
    if (domain->by_plain.count)
        check_report_add(c, "auth.plain", CHECK_REPORT_WARN,
                         "presencectl setting set auth.plain true",
                         "%s offers no PLAIN, so some users cannot log in to XMPP with a "
                         "password: %zu, such as %s",
                         name, domain->by_plain.count, domain->by_plain.example);
    return domain->by_plain.count > 0;
}

static void oauth_check_mechanisms(struct check_report *c, const struct statedb_view *view,
                                   bool has_plain, bool has_scram)
{
    struct lockout_scan scan = {.view = view, .directory = ""};
    scan.names = directory_domain_all(view, &scan.arena);
    scan.domains = arena_zeroed(&scan.arena, scan.names.count * sizeof(*scan.domains));
    for (size_t i = 0; i < scan.names.count; i++)
        scan.domains[i].has_scram =
            has_scram && !directory_domain_uses_ldap(view, span_text(scan.names.names[i]));
    int rc = 0;
    if (!has_plain)
        DIRECTORY_USER_EACH (user, view, SPAN(""), &rc)
            lockout_scan_user(&scan, user);
    bool has_findings = false;
    for (size_t i = 0; i < scan.names.count; i++)
        has_findings |= lockout_report(c, &scan, i);
    if (rc < 0)
        check_report_add(c, "auth.mechanisms", CHECK_REPORT_FAIL, NULL,
                         "the users cannot be read: %s", err_name(rc));
    else if (!has_findings)
        check_report_add(c, "auth.mechanisms", CHECK_REPORT_PASS, NULL,
                         "the offered SASL mechanisms lock out no user");
    arena_done(&scan.arena);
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
