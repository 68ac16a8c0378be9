/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/telephony_check.h"

#include <stdio.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/telephony/service_profile.h"
#include "replication/replica.h"

enum { TALLY_NAMES_MAX = 5 };

void telephony_check_count(struct telephony_check_tally *tally, const char *name)
{
    const size_t size = strlen(tally->names);
    tally->count++;
    if (tally->named_count == TALLY_NAMES_MAX || size + strlen(name) + 3 > sizeof(tally->names))
        return;
    (void)snprintf(tally->names + size, sizeof(tally->names) - size, "%s%s", size ? ", " : "",
                   name);
    tally->named_count++;
}

size_t telephony_check_report(struct check_report *c, const char *id,
                              const struct telephony_check_tally *tally, const char *place,
                              const char *problem, const char *fix)
{
    if (tally->count > 0)
        check_report_add(c, id, CHECK_REPORT_WARN, fix, "%s: %zu user%s %s: %s%s", place,
                         tally->count, tally->count == 1 ? "" : "s", problem, tally->names,
                         tally->count > tally->named_count ? ", ..." : "");
    return tally->count;
}

void telephony_check_listeners(struct check_report *c)
{
    const char *warning = c->services->listener_warning(c->services);
    if (warning[0])
        check_report_add(c, "ports.skipped", CHECK_REPORT_WARN,
                         "free the port, or move or disable the listener in node.yaml; then "
                         "restart the node",
                         "%s", warning);
}

static bool telephony_check_has_server(const Admin__EndUser *user,
                                       Admin__ServiceProfile **profiles, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (profiles[i]->im_primary[0] && strcmp(profiles[i]->name, user->service_profile) == 0)
            return true;
    return false;
}

void telephony_check_users(struct check_report *c)
{
    const struct services_context *services = c->services;
    const struct statedb_view *view = replica_view(services->replica);
    CLEANUP(arena_done) struct arena arena = {0};
    struct service_profile_servers servers = {0};
    Admin__ServiceProfile **profiles = NULL;
    size_t profile_count = 0;
    size_t count = 0;
    struct telephony_check_tally im_enabled = {0};
    struct telephony_check_tally without_server = {0};
    if (services->node->kind != NODE_CONFIG_TELEPHONY)
        return;
    int rc = service_profile_im_servers(view, NULL, false, &arena, &servers);
    const bool has_default = servers.count > 0; /* with an IM server */
    if (rc == 0)
        rc = OBJECT_ALL(view, kinds_telephony_profile, &arena, &profiles, &profile_count);
    if (rc == 0)
        DIRECTORY_USER_EACH (user, view, SPAN(""), &rc) {
            if (!user->home_cluster || user->disabled)
                continue;
            count++;
            if (user->im_enabled)
                telephony_check_count(&im_enabled, user->name);
            if (!has_default && !telephony_check_has_server(user, profiles, profile_count))
                telephony_check_count(&without_server, user->name);
        }
    if (rc < 0) {
        check_report_add(c, "telephony.users", CHECK_REPORT_FAIL, "see the log",
                         "the store cannot be read: %s", err_name(rc));
        return;
    }
    size_t wrong = telephony_check_report(
        c, "telephony.im_enabled", &im_enabled, "this telephony cluster",
        "enabled for IM, which only the central cluster serves",
        "presencectl user update USER --im-enabled false, or a bulk update");
    wrong += telephony_check_report(
        c, "telephony.profile", &without_server, "this telephony cluster",
        "without a service profile that points to a central cluster",
        "presencectl ucservice add NAME --host NODE; presencectl profile add NAME --im-primary "
        "NAME --default");
    if (wrong == 0)
        check_report_add(c, "telephony.users", CHECK_REPORT_PASS, NULL,
                         "all %zu home users are sent to a central cluster for IM", count);
}
