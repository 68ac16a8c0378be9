/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_deployment.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/check_family.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "proto/rpc/object/kinds_phone.h"
#include "replication/replica.h"

#define DEPLOYMENT_CHAT_PATH "/chat/"

struct deployment {
    struct check_report *report;
    const struct statedb_view *view;
    struct arena *arena;
    struct cluster_settings settings;
    const char *public_url;
    bool is_central;
};

static void deployment_check_template(struct deployment *d, const Admin__LdapDirectory *ldap)
{
    CLEANUP(strbuf_done) struct strbuf text = {0}, fix = {0};
    const Admin__FeatureGroupTemplate *group = NULL;
    const char *im = d->is_central ? "on" : "off";

    if (ldap->feature_group_template[0] &&
        OBJECT_READ(d->view, kinds_directory_template, span_text(ldap->feature_group_template),
                    d->arena, &group) == 1 &&
        group->home_cluster && (bool)group->im_enabled == d->is_central) {
        check_report_add(d->report, "deployment.template", CHECK_REPORT_PASS, NULL,
                         "directory %s: new users get IM and presence %s", ldap->name, im);
        return;
    }
    strbuf_printf(&text,
                  "directory %s has no feature group template with the home cluster on, and IM "
                  "and presence %s",
                  ldap->name, im);
    strbuf_printf(&fix, "presencectl ldap update %s --template NAME", ldap->name);
    check_report_note(d->report, "deployment.template", fix.data, text.data);
}

/* Where the web client can log in with this registration, or NULL. A public URL needs no
 * registered URI. */
static const char *deployment_client_url(const struct deployment *d,
                                         const Admin__OauthClient *client)
{
    if (d->is_central && d->public_url[0])
        return d->public_url;
    for (size_t i = 0; i < client->n_redirect_uris; i++)
        if (span_has_suffix(span_text(client->redirect_uris[i]), SPAN(DEPLOYMENT_CHAT_PATH)))
            return client->redirect_uris[i];
    return NULL;
}

/* Returns why the web client cannot log in with this registration, or NULL. */
static const char *deployment_client_problem(const struct deployment *d,
                                             const Admin__OauthClient *client)
{
    if (client->confidential)
        return "the OAuth client " OAUTH_KEYS_WEB_CLIENT
               " has a secret, which the web client cannot send";
    return deployment_client_url(d, client)
               ? NULL
               : "no redirect URI of the OAuth client " OAUTH_KEYS_WEB_CLIENT
                 " ends in " DEPLOYMENT_CHAT_PATH;
}

static void deployment_check_oauth_client(struct deployment *d)
{
    const Admin__OauthClient *client = NULL;

    if (!d->settings.oauth_enabled)
        return;
    const char *problem = OBJECT_READ(d->view, kinds_oauth_client, SPAN(OAUTH_KEYS_WEB_CLIENT),
                                      d->arena, &client) == 1
                              ? deployment_client_problem(d, client)
                              : "no OAuth client is named " OAUTH_KEYS_WEB_CLIENT
                                ", so the web client does not use this cluster's login";
    if (problem)
        check_report_note(d->report, "deployment.oauth_client",
                          "presencectl oauthclient add (or update) " OAUTH_KEYS_WEB_CLIENT
                          " --redirect-uri https://CENTRAL-NODE:5443" DEPLOYMENT_CHAT_PATH,
                          problem);
    else
        check_report_add(d->report, "deployment.oauth_client", CHECK_REPORT_PASS, NULL,
                         "the web client is registered for OAuth, if users open it at %s",
                         deployment_client_url(d, client));
}

/* The console takes the URL from the end of the finding. */
static void deployment_check_web_client(struct deployment *d)
{
    const struct node_config *node = d->report->services->node;
    const char *host = node_config_url_host(node, &node->listeners.web, node->addresses[0]);
    const bool is_ipv6 = strchr(host, ':') != NULL;

    if (!d->settings.has_web_chat)
        return;
    if (d->public_url[0])
        check_report_add(d->report, "deployment.web_client", CHECK_REPORT_PASS, NULL,
                         "the web client is at %s" DEPLOYMENT_CHAT_PATH, d->public_url);
    else if (node->listeners.web.is_enabled)
        check_report_add(d->report, "deployment.web_client", CHECK_REPORT_PASS, NULL,
                         "the web client is at https://%s%s%s:%u" DEPLOYMENT_CHAT_PATH,
                         is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "",
                         node->listeners.web.port);
}

static void deployment_check_phone_presence(struct deployment *d)
{
    struct directory_index_query query = {.without = DIRECTORY_INDEX_REMOTE |
                                                     DIRECTORY_INDEX_DISABLED |
                                                     DIRECTORY_INDEX_NOT_PUBLISHED};
    struct directory_index_result users;
    Admin__SipTrunk *trunk = NULL;

    if (OBJECT_FIND(d->view, kinds_phone_trunk, "is_publish_trunk", SPAN("true"), d->arena,
                    &trunk) != 1)
        return;
    directory_terms_want_all(query.clauses, d->arena);
    if (directory_index_search(d->view, &query, d->arena, &users) == 0 && users.total == 0)
        check_report_note(
            d->report, "deployment.phone_presence",
            "presencectl user update USER --publish-phone-presence, or a bulk update",
            "there is a publish trunk, but no user has publish_phone_presence");
}

static void deployment_check(struct check_report *report)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct deployment d = {.report = report,
                           .view = replica_view(report->services->replica),
                           .arena = &arena,
                           .is_central = report->services->node->kind == NODE_CONFIG_CENTRAL};

    cluster_settings_get(&d.settings, d.view);
    d.public_url = public_url_read(d.view, &arena);
    OBJECT_EACH (kinds_ldap_directory, ldap, d.view, NULL)
        deployment_check_template(&d, ldap);
    deployment_check_oauth_client(&d);
    if (d.is_central)
        deployment_check_web_client(&d);
    else
        deployment_check_phone_presence(&d);
}

static const struct check_report_family deployment_checks[] = {
    {CHECK_FAMILY_DEPLOYMENT, deployment_check, false}};

const struct services_module check_deployment_module = {SERVICES_CHECKS(deployment_checks)};
