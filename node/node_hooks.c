/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_hooks.h"

#include <stdio.h>

#include "admin/admin_server.h"
#include "admin/system/admin_status.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/cluster.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "node/admin_hub.h"
#include "node/auth/auth_penalty.h"
#include "node/auth/auth_service.h"
#include "node/auth/credentials.h"
#include "node/calendar/calendar_thread.h"
#include "node/im/sync/feed_barrier.h"
#include "node/node_xep0227.h"
#include "node/presence_node_core.h"
#include "node/pws_server.h"
#include "node/sip_server.h"
#include "node/thread/loop_call.h"
#include "node/worker_set.h"
#include "node/xmpp/migration_import.h"
#include "proto/auth/jwt/jwt_token.h"
#include "replication/replica.h"

static uint64_t node_session_count(uint64_t *ret_clients, void *arg)
{
    const struct presence_node *node = arg;
    const enum node_phase phase = node_phase_of(node);
    *ret_clients = 0;
    if (phase != NODE_SERVING && phase != NODE_STOPPING)
        return 0;
    return worker_set_session_count(node->workers, ret_clients);
}

static size_t node_checks(struct admin_hooks_check *rows, size_t max, void *arg)
{
    const struct presence_node *node = arg;
    const enum node_phase phase = node_phase_of(node);
    struct replica_status status = {.last_index = 0};
    if (phase == NODE_WAITING && node->replica)
        replica_status(node->replica, &status);
    if (max == 0 || phase == NODE_VOTING)
        return 0;
    if (atomic_cell_get(&node->rejoin.is_blocked)) {
        rows[0] = (struct admin_hooks_check){.name = "rejoin"};
        (void)snprintf(rows[0].text, sizeof(rows[0].text), "%s", node->rejoin.hint);
        return 1;
    }
    if (status.health.reason == IMPAIRMENT_OLD_LEVEL) /* which is reported with its remedy */
        return 0;
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *nodes = phase == NODE_WAITING ? cluster_nodes(node->cluster) : NULL;
    const bool is_member = status.last_index > 0 || (nodes && nodes->is_joined);
    rows[0] = (struct admin_hooks_check){.name = "workers", .is_ok = phase == NODE_SERVING};
    (void)snprintf(rows[0].text, sizeof(rows[0].text), "%s",
                   phase == NODE_SERVING          ? "serving"
                   : phase == NODE_STOPPING       ? "stopping"
                   : phase == NODE_OPENING        ? "starting"
                   : is_member                    ? "waiting for the other nodes"
                   : nodes && nodes->formation[0] ? nodes->formation
                                                  : "waiting for presencectl cluster init");
    return 1;
}

static const char *node_listener_warning(void *arg)
{
    const struct presence_node *node = arg;
    return node_phase_of(node) == NODE_WAITING ? "" : strbuf_span(&node->listener_warning).ptr;
}

static int node_ask(struct admin_hooks_ask *ask, void *arg)
{
    const struct presence_node *node = arg;
    if (node_phase_of(node) != NODE_SERVING)
        return ERR_CLOSED;
    return worker_set_ask(node->workers, ask);
}

static bool node_await_workers(struct message *done, void *arg)
{
    const struct presence_node *node = arg;
    if (node_phase_of(node) != NODE_SERVING)
        return false;
    feed_barrier_wait(worker_set_im(node->workers), loop_current(), done);
    return true;
}

static int node_trace(struct admin_hooks_trace *ask, void *arg)
{
    const struct presence_node *node = arg;
    return node_phase_of(node) == NODE_SERVING ? worker_set_trace(node->workers, ask)
                                               : ERR_CLOSED;
}

static int node_list_sip(struct sip_admin_query *query, void *arg)
{
    const struct presence_node *node = arg;
    return node_phase_of(node) == NODE_SERVING ? sip_server_list(node->sip, query) : ERR_CLOSED;
}

static int node_ask_pws(struct pws_admin_query *query, void *arg)
{
    const struct presence_node *node = arg;
    return node_phase_of(node) == NODE_SERVING ? pws_server_ask(node->pws, query) : ERR_CLOSED;
}

static int node_ask_calendar(struct calendar_admin_query *query, void *arg)
{
    const struct presence_node *node = arg;
    return node_phase_of(node) == NODE_SERVING ? calendar_thread_ask(node->calendar, query)
                                               : ERR_CLOSED;
}

static struct presence_source *node_presence(void *arg)
{
    struct presence_node *node = arg;
    if (node_phase_of(node) != NODE_SERVING)
        return NULL;
    if (!node->admin_hub)
        node->admin_hub = admin_hub_open(worker_set_im(node->workers));
    return node->admin_hub;
}

static void node_close_workers(void *arg)
{
    const struct presence_node *node = arg;
    worker_set_close(node->workers);
}

static void node_admin_hub_closed(void *arg)
{
    struct presence_node *node = arg;
    loop_call_send(node->main, node_close_workers, node);
}

static void node_close_admin_hub(void *arg)
{
    struct presence_node *node = arg;
    admin_hub_close(STEAL(node->admin_hub), node_admin_hub_closed, node);
}

void node_hooks_close_workers(struct presence_node *node)
{
    loop_call_send(admin_server_loop(node->admin), node_close_admin_hub, node);
}

static void node_login_checked(const struct auth_result *result, void *arg)
{
    struct admin_hooks_login *login = arg;
    login->credentials_index = result->credentials_index;
    if (result->claims)
        login->sso = grant_login_of(result->claims->login.session,
                                    result->claims->login.subject, result->claims->login_ms);
    login->checked(login, auth_service_http_status(result->verdict),
                   result->verdict == AUTH_ACCEPTED ? result->user : result->reason);
}

static void node_login(struct admin_hooks_login *login, void *arg)
{
    struct presence_node *node = arg;
    const struct auth_request request = {.method =
                                             login->is_sso ? AUTH_ONE_TIME : AUTH_PASSWORD,
                                         .name = span_text(login->user),
                                         .secret = span_text(login->password),
                                         .peer = &login->peer,
                                         .is_console_code = login->is_sso,
                                         .protocol = LOGIN_EVENT_CONSOLE,
                                         .defers_success = true};
    if (node_phase_of(node) != NODE_SERVING) {
        login->checked(login, 503, "the node is starting or stopping");
        return;
    }
    if (!node->admin_auth)
        node->admin_auth = auth_service_new(node->credentials, loop_current());
    (void)auth_service_check(node->admin_auth, &request, node_login_checked, login);
}

static struct ldap_auth *node_ldap(void *arg)
{
    const struct presence_node *node = arg;
    return node_phase_of(node) == NODE_SERVING ? credentials_ldap(node->credentials) : NULL;
}

static void node_throttles(struct admin_hooks_throttles *query, void *arg)
{
    const struct presence_node *node = arg;
    struct auth_penalty_row rows[ADMIN_HOOKS_THROTTLES_MAX];
    for (size_t i = 0; i < query->count; i++)
        memcpy(rows[i].address, query->rows[i].address, sizeof(rows[i].address));
    query->count = node_phase_of(node) != NODE_SERVING
                       ? 0
                       : auth_penalty_list(credentials_throttle(node->credentials),
                                           span_text(query->account), query->lifts,
                                           loop_now_ms(loop_current()), rows, query->count,
                                           ADMIN_HOOKS_THROTTLES_MAX);
    for (size_t i = 0; i < query->count; i++) {
        query->rows[i] =
            (struct admin_hooks_throttle){.failures = rows[i].failures,
                                          .wait_ms = rows[i].wait_ms,
                                          .is_whole_address = rows[i].is_whole_address};
        memcpy(query->rows[i].address, rows[i].address, sizeof(rows[i].address));
    }
}

struct admin_hooks node_hooks_make(struct presence_node *node)
{
    return (struct admin_hooks){.arg = node,
                                .ask = node_ask,
                                .await_workers = node_await_workers,
                                .session_count = node_session_count,
                                .checks = node_checks,
                                .listener_warning = node_listener_warning,
                                .write_piece = node_xep0227_write,
                                .read_piece = node_xep0227_read,
                                .convert_migrated = migration_import_convert,
                                .trace = node_trace,
                                .list_sip = node_list_sip,
                                .ask_pws = node_ask_pws,
                                .ask_calendar = node_ask_calendar,
                                .presence = node_presence,
                                .ldap = node_ldap,
                                .throttles = node_throttles,
                                .login = node_login};
}

void node_hooks_look(struct cluster_report *report, void *arg)
{
    struct presence_node *node = arg;
    node_rejoin_look(&node->rejoin, node->config->data_dir,
                     cluster_damage_of_others(node->cluster));
    report->up_seconds = (monoclock_ms() - node->started_ms) / 1000;
    report->is_serving = node_phase_of(node) == NODE_SERVING;
    report->stall_ms = atomic_cell_get(&node->stall_ms);
    node_config_console_url(node->config, report->console_url, sizeof(report->console_url));
    admin_status_look(&node->hooks, node->replica, report);
}

void node_hooks_read_limits(struct cluster_limits *ret_limits, void *arg)
{
    const struct presence_node *node = arg;
    struct cluster_settings settings;
    cluster_settings_get(&settings, replica_view(node->replica));
    *ret_limits = (struct cluster_limits){.copy_rate = settings.copy_rate,
                                          .log_retention_ms = settings.log_retention_ms};
    (void)snprintf(ret_limits->leader_site, sizeof(ret_limits->leader_site), "%s",
                   settings.leader_site);
}
