/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/features/pws_admin.h"

#include <unistd.h>

#include "admin/core/admin_hooks.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_user.h"
#include "presenced/admin/v1/pws.rpc.h"
#include "replication/replica.h"

enum { PWS_ADMIN_FINDINGS_MAX = 10 };

static void pws_admin_report(const struct pws_admin_query *query)
{
    struct check_report *c = query->check;
    const Admin__PwsStatus *status = &query->status;
    struct cluster_settings settings;
    size_t failing_count = 0;
    cluster_settings_get(&settings, replica_view(c->services->replica));
    if (c->services->node->listeners.pws_http.is_enabled)
        check_report_add(c, "pws.plain_http", CHECK_REPORT_WARN,
                         "use the HTTPS port, and disable listeners.pws_http",
                         "passwords and session keys can be sent without TLS");
    if (settings.pws_callback_ca_file[0] && access(settings.pws_callback_ca_file, R_OK) < 0)
        check_report_add(c, "pws.ca_file", CHECK_REPORT_FAIL, "put the file on every node",
                         "pws.callback_ca_file cannot be read: %s",
                         settings.pws_callback_ca_file);
    if (status->session_count > 0 && !settings.pws_callback_networks[0])
        check_report_add(c, "pws.networks", CHECK_REPORT_WARN,
                         "presencectl setting set pws.callback_networks NETWORK",
                         "applications are logged in, but no network may receive callbacks");
    for (size_t i = 0; i < status->n_endpoints && failing_count < PWS_ADMIN_FINDINGS_MAX; i++) {
        const Admin__PwsEndpoint *e = status->endpoints[i];
        if (!e->error[0])
            continue;
        failing_count++;
        check_report_add(c, "pws.endpoint", CHECK_REPORT_WARN,
                         "check the application and the setting pws.callback_networks",
                         "callbacks to %s of %s fail: %s", e->url, e->application, e->error);
    }
    if (status->endpoint_count > 0 && failing_count == 0)
        check_report_add(c, "pws.endpoint", CHECK_REPORT_PASS, NULL,
                         "no callback fails (endpoints: %u)", status->endpoint_count);
}

static void pws_admin_finish(const struct pws_admin_query *query)
{
    Admin__PwsLogoutResult result = ADMIN__PWS_LOGOUT_RESULT__INIT;
    result.session_count = query->status.session_count;
    if (query->rc == ERR_NOT_FOUND)
        rpc_call_fail(query->call, RPC_STATUS_FAILED_PRECONDITION,
                      "ask a node of a central cluster",
                      "this node has no Presence Web Service");
    else if (query->rc < 0)
        rpc_call_fail(query->call, rpc_status_of_err(query->rc), "try again in a moment",
                      "this node is starting or stopping");
    else if (query->is_logout && result.session_count == 0)
        rpc_call_fail(query->call, RPC_STATUS_NOT_FOUND, "presencectl pws sessions",
                      "there is no such session");
    else
        rpc_call_finish(query->call, query->is_logout ? &result.base : &query->status.base);
}

static void pws_admin_discard(struct message *self)
{
    struct pws_admin_query *query = CONTAINER_OF(self, struct pws_admin_query, message);
    arena_done(&query->arena);
    free(query);
}

static void pws_admin_answered(struct message *self, void *owner)
{
    const struct pws_admin_query *query = CONTAINER_OF(self, struct pws_admin_query, message);
    (void)owner;
    if (query->call) {
        pws_admin_finish(query);
    } else {
        if (query->rc == 0)
            pws_admin_report(query);
        check_report_release(query->check);
    }
    pws_admin_discard(self);
}

void pws_admin_answer(struct pws_admin_query *query, int rc)
{
    query->rc = rc;
    query->message =
        (struct message){.deliver = pws_admin_answered, .discard = pws_admin_discard};
    loop_reply(query->home, &query->message);
}

/* user: any name of an end user; passed on unchanged if there is no such user. */
static void pws_admin_ask(const struct services_context *services,
                          struct pws_admin_query fields)
{
    struct pws_admin_query *query = mem_zeroed(1, sizeof(*query));
    Admin__EndUser *user = NULL;
    *query = fields;
    query->home = services->loop;
    query->application = arena_text(&query->arena, span_text(fields.application));
    query->user = arena_text(&query->arena, span_text(fields.user));
    if (fields.user[0] &&
        directory_user_find(replica_view(services->replica), span_text(fields.user),
                            &query->arena, &user) == 1)
        query->user = user->address;
    admin__pws_status__init(&query->status);
    const int rc = services->hooks->ask_pws
                       ? services->hooks->ask_pws(query, services->hooks->arg)
                       : ERR_NOT_FOUND;
    if (rc < 0)
        pws_admin_answer(query, rc);
}

static void pws_admin_get_status(struct rpc_call *call, const Admin__PwsStatusRequest *request)
{
    if (services_context_has_users(call))
        pws_admin_ask(services_context_of(call),
                      (struct pws_admin_query){
                          .application = request->name, .user = request->name, .call = call});
}

static void pws_admin_logout(struct rpc_call *call, const Admin__PwsLogoutRequest *request)
{
    if (services_context_has_users(call))
        pws_admin_ask(services_context_of(call),
                      (struct pws_admin_query){.application = request->application,
                                               .user = request->user,
                                               .is_logout = true,
                                               .call = call});
}

static void pws_admin_check(struct check_report *c)
{
    check_report_hold(c);
    pws_admin_ask(c->services,
                  (struct pws_admin_query){.application = "", .user = "", .check = c});
}

static const struct rpc_method pws_admin_methods[] = {
    ADMIN_METHOD(PwsService_GetStatus, VIEWER, pws_admin_get_status),
    ADMIN_METHOD(PwsService_Logout, HELPDESK, pws_admin_logout),
};

static const struct check_report_family pws_admin_checks[] = {
    {.name = "pws", .run = pws_admin_check, .is_on_loop = true},
};

const struct services_module pws_admin_module = {SERVICES_METHODS(pws_admin_methods),
                                                 SERVICES_CHECKS(pws_admin_checks)};
