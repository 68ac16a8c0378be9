/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/telephony_check.h"

#include <stdio.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/macros.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_index.h"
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

int telephony_check_select(const struct statedb_view *view,
                           const struct directory_index_query *filters,
                           struct telephony_check_tally *ret_tally)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct directory_index_query query = *filters;
    struct directory_index_result found;

    query.without |= DIRECTORY_INDEX_REMOTE | DIRECTORY_INDEX_DISABLED;
    query.max = TALLY_NAMES_MAX;
    directory_terms_want_all(query.clauses, &arena);
    *ret_tally = (struct telephony_check_tally){0};
    int rc = directory_index_search(view, &query, &arena, &found);
    for (size_t i = 0; rc >= 0 && i < found.count; i++) {
        Admin__EndUser *user = NULL;
        rc = directory_user_by_address(view, found.addresses[i], &arena, &user);
        if (rc == 1)
            telephony_check_count(ret_tally, user->name);
    }
    ret_tally->count = found.total;
    return MIN(rc, 0);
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

struct telephony_check_profiles {
    Admin__ServiceProfile **at;
    size_t count;
};

static bool telephony_check_lacks_server(const struct directory_index_facts *users, void *arg)
{
    const struct telephony_check_profiles *profiles = arg;

    for (size_t i = 0; i < profiles->count; i++)
        if (profiles->at[i]->im_primary[0] &&
            strcmp(profiles->at[i]->name, users->service_profile) == 0)
            return false;
    return true;
}

void telephony_check_users(struct check_report *c)
{
    const struct services_context *services = c->services;
    const struct statedb_view *view = replica_view(services->replica);
    CLEANUP(arena_done) struct arena arena = {0};
    struct service_profile_servers servers = {0};
    struct telephony_check_profiles profiles = {0};
    struct telephony_check_tally all = {0};
    struct telephony_check_tally im_enabled = {0};
    struct telephony_check_tally without_server = {0};
    if (services->node->kind != NODE_CONFIG_TELEPHONY)
        return;
    int rc = service_profile_im_servers(view, NULL, false, &arena, &servers);
    const bool has_default = servers.count > 0; /* with an IM server */
    if (rc == 0)
        rc = OBJECT_ALL(view, kinds_telephony_profile, &arena, &profiles.at, &profiles.count);
    if (rc == 0)
        rc = telephony_check_select(
            view, &(struct directory_index_query){.without = DIRECTORY_INDEX_NOT_HOME}, &all);
    if (rc == 0)
        rc = telephony_check_select(
            view,
            &(struct directory_index_query){.without = DIRECTORY_INDEX_NOT_HOME |
                                                       DIRECTORY_INDEX_IM_OFF},
            &im_enabled);
    if (rc == 0 && !has_default)
        rc = telephony_check_select(
            view,
            &(struct directory_index_query){.without = DIRECTORY_INDEX_NOT_HOME,
                                            .accepts = telephony_check_lacks_server,
                                            .arg = &profiles},
            &without_server);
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
                         "all %zu home users are sent to a central cluster for IM", all.count);
}
