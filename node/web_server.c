/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web_server.h"

#include "admin/admin_server.h"
#include "admin/system/admin_health.h"
#include "base/event/atomic_cell.h"
#include "base/event/loop.h"
#include "base/net/tls_context.h"
#include "base/sys/monoclock.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/http/httpd_relay.h"
#include "node/auth/auth_service.h"
#include "node/soap/axl/axl_routes.h"
#include "node/soap/epas/epas_routes.h"
#include "node/thread/loop_call.h"
#include "node/thread/service_thread.h"
#include "node/web/edge/edge_service.h"
#include "node/web/guest/guest_routes.h"
#include "node/web/oauth/oauth_routes.h"
#include "node/web/scim/scim_routes.h"
#include "node/web/sso/sso_service.h"
#include "node/web/uds/profile_file.h"
#include "node/web/uds/uds_routes.h"
#include "node/web/webhook/webhook_routes.h"
#include "node/web_listener.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

enum {
    WEB_MAILBOX_MAX = 16384,
    WEB_LEADER_WAIT_MS = 10000, /* after startup; then serve from the local store */
    WEB_THREADS = 2,
    WEB_SERVICES_MAX = 12, /* per thread */
    WEB_PORTS_MAX = 2,     /* per thread */
};

/* Both end with NULL. */
static const struct web_service *const web_main_services[] = {
    &oauth_routes_service,
    &epas_routes_service,
    &axl_routes_service,
    &uds_routes_service,
    &sso_service_routes,
    &edge_service_routes,
    &edge_service_health,
    &webhook_routes_service,
    &scim_routes_service,
    &guest_routes_service,
    NULL,
};
static const struct web_service *const web_profile_services[] = {
    &profile_file_service,
    NULL,
};

struct web_thread {
    struct web_server *server;
    struct web_context context;
    const struct web_service *services[WEB_SERVICES_MAX];
    struct httpd_mount mounts[WEB_SERVICES_MAX];
    size_t service_count;
    struct httpd *ports[WEB_PORTS_MAX];
    size_t port_count, closing_count;
    uint64_t opened_ms;
    struct service_thread base;
};

struct web_server {
    struct tls_context *tls;
    struct web_thread threads[WEB_THREADS];
    size_t thread_count;
    struct httpd_relay relay; /* to the first thread */
    struct strbuf warning;
    struct atomic_cell is_available; /* set by any thread, and never cleared */
};

/* ---- Opening ---------------------------------------------------------------------------- */

static void web_close_ports(void *arg);

static int web_add_thread(struct web_server *server, struct service_thread_set *threads,
                          const struct web_context *context, const char *name,
                          const struct web_service *const *services)
{
    struct web_thread *thread = &server->threads[server->thread_count];
    *thread = (struct web_thread){.server = server,
                                  .context = *context,
                                  .opened_ms = monoclock_ms(),
                                  .base = {.close = web_close_ports, .arg = thread}};
    const int rc = service_thread_init(&thread->base, threads, name, WEB_MAILBOX_MAX);
    if (rc < 0)
        return rc;
    thread->context.loop = thread->base.loop;
    server->thread_count++;
    thread->context.auth = auth_service_new(context->credentials, thread->context.loop);
    auth_service_set_services(thread->context.auth, admin_server_services(context->admin));
    for (; *services; services++) {
        const struct web_service *s = *services;
        if (s->is_central_only && context->node->kind != NODE_CONFIG_CENTRAL)
            continue;
        thread->services[thread->service_count] = s;
        thread->mounts[thread->service_count++] = (struct httpd_mount){
            s->name, s->routes, s->open ? s->open(&thread->context) : &thread->context};
    }
    return 0;
}

/* After a restart the store lacks the latest changes until the node has caught up, and a wrong
 * "not found" is worse than a 503. Once available, a node stays so without a quorum. */
static const char *web_unavailable(void *arg)
{
    struct web_thread *thread = arg;
    struct replica_status status;
    READ_OWNED Store__ClusterRow *cluster = NULL;
    if (admin_health_admission(admin_server_services(thread->context.admin)).is_refusing)
        return ADMISSION_UNAVAILABLE_TEXT;
    if (atomic_cell_get(&thread->server->is_available))
        return NULL;
    replica_status(thread->context.replica, &status);
    const bool has_cluster = read_cluster(replica_view(thread->context.replica), &cluster) == 1;
    const bool is_alone =
        status.leader_id == 0 && monoclock_ms() - thread->opened_ms > WEB_LEADER_WAIT_MS;
    if (has_cluster && (status.is_ready || is_alone)) {
        if (!read_node_has_level(replica_view(thread->context.replica), LEVEL_FLOOR))
            return ADMISSION_UNAVAILABLE_TEXT;
        web_server_set_available(thread->server);
        return NULL;
    }
    return status.last_index > 0 ? "This node is catching up with its cluster"
                                 : "This node is not part of a cluster yet";
}

static int web_listen(struct web_thread *thread, const char *key,
                      const struct node_config_listener *listener, struct tls_context *tls,
                      struct strbuf *why)
{
    const struct web_listener shared = {.context = &thread->context,
                                        .mounts = thread->mounts,
                                        .mount_count = thread->service_count,
                                        .unavailable = web_unavailable,
                                        .arg = thread,
                                        .warning = &thread->server->warning,
                                        .why = why};
    struct httpd *port = NULL;
    const int rc = web_listener_open(&shared, key, listener, tls, &port);
    if (port)
        thread->ports[thread->port_count++] = port;
    return rc;
}

/* The public URL has the services of both threads, on the first. A central node's workers have
 * its connections, and relay the requests. A telephony node listens here. */
static int web_open_public(struct web_thread *thread, struct strbuf *why)
{
    const struct node_config *node = thread->context.node;
    const bool is_relayed = node->kind == NODE_CONFIG_CENTRAL;
    struct web_server *server = thread->server;
    struct httpd_mount mounts[WEB_SERVICES_MAX + 1];
    struct httpd *port = NULL;
    size_t count = thread->service_count;
    memcpy(mounts, thread->mounts, count * sizeof(*mounts));
    mounts[count++] = (struct httpd_mount){profile_file_service.name,
                                           profile_file_service.routes, &thread->context};
    const struct web_listener shared = {.context = &thread->context,
                                        .mounts = mounts,
                                        .mount_count = count,
                                        .unavailable = web_unavailable,
                                        .arg = thread,
                                        .is_public = true,
                                        .warning = &server->warning,
                                        .why = why};
    const int rc =
        web_listener_open(&shared, "public_web",
                          is_relayed ? NULL : &node->listeners.public_web, server->tls, &port);
    if (port)
        thread->ports[thread->port_count++] = port;
    server->relay.loop = thread->context.loop;
    server->relay.server = port;
    return rc;
}

int web_server_open(const struct web_context *context, struct service_thread_set *threads,
                    struct web_server **ret_server, struct strbuf *why)
{
    const struct node_config *node = context->node;
    struct web_server *server = mem_zeroed(1, sizeof(*server));
    struct web_thread *services = &server->threads[0], *profiles = &server->threads[1];
    *ret_server = server;
    if (node->role == NODE_CONFIG_WITNESS)
        return 0;
    int rc = web_listener_new_tls(node, &server->tls, why);
    if (rc == 0)
        rc = web_add_thread(server, threads, context, "services", web_main_services);
    if (rc == 0)
        rc = web_add_thread(server, threads, context, "profiles", web_profile_services);
    if (rc == 0)
        rc = web_listen(services, "services", &node->listeners.services, server->tls, why);
    if (rc == 0)
        rc = web_open_public(services, why);
    if (rc == 0)
        rc = web_listen(profiles, "profiles", &node->listeners.profiles, server->tls, why);
    if (rc == 0)
        rc = web_listen(profiles, "profiles_http", &node->listeners.profiles_http, NULL, why);
    services->base.server_tls = server->tls; /* both threads use it */
    for (size_t i = 0; i < server->thread_count && rc == 0; i++)
        rc = service_thread_start(&server->threads[i].base);
    return rc;
}

struct httpd_relay *web_server_relay(struct web_server *server)
{
    return &server->relay;
}

void web_server_set_available(struct web_server *server)
{
    atomic_cell_set(&server->is_available, 1);
}

const char *web_server_warning(const struct web_server *server)
{
    return strbuf_span(&server->warning).ptr;
}

/* ---- Closing ---------------------------------------------------------------------------- */

static void web_close_services(void *arg)
{
    struct web_thread *thread = arg;
    for (size_t i = 0; i < thread->service_count; i++)
        if (thread->services[i]->close)
            thread->services[i]->close(thread->mounts[i].context);
    service_thread_closed(&thread->base);
}

/* The services close in a later loop iteration: this may run inside the last handler's
 * reply. */
static void web_port_closed(void *arg)
{
    struct web_thread *thread = arg;
    if (--thread->closing_count == 0)
        loop_call_send(thread->context.loop, web_close_services, thread);
}

static void web_close_ports(void *arg)
{
    struct web_thread *thread = arg;
    if (thread == &thread->server->threads[0])
        thread->server->relay.server = NULL;
    thread->closing_count = thread->port_count + 1;
    for (size_t i = 0; i < thread->port_count; i++)
        httpd_close(thread->ports[i], web_port_closed, thread);
    web_port_closed(thread);
}

void web_server_free(struct web_server *server)
{
    if (!server)
        return;
    for (size_t i = 0; i < server->thread_count; i++)
        auth_service_free(server->threads[i].context.auth);
    tls_context_free(server->tls);
    strbuf_done(&server->warning);
    free(server);
}
