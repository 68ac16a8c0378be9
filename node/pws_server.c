/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pws_server.h"

#include "admin/admin_server.h"
#include "admin/system/admin_health.h"
#include "base/event/atomic_cell.h"
#include "base/event/loop.h"
#include "base/net/tls_context.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "node/auth/auth_service.h"
#include "node/soap/pws/pws_listing.h"
#include "node/soap/pws/pws_routes.h"
#include "node/thread/loop_call.h"
#include "node/thread/service_thread.h"
#include "node/web_listener.h"

enum { PWS_SERVER_MAILBOX_MAX = 65536, PWS_SERVER_PORTS = 2 };

struct pws_server {
    struct pws_service service; /* without a loop if this node has no such service */
    struct tls_context *tls;
    struct httpd *ports[PWS_SERVER_PORTS]; /* NULL: not listening */
    size_t closing_count;
    struct im *im;
    struct atomic_cell may_serve; /* set by the main thread, after im */
    bool is_opened;               /* on the service's thread */
    struct service_thread thread;
};

/* ---- On the service's thread ------------------------------------------------------------ */

static void pws_server_open_service(void *arg)
{
    struct pws_server *server = arg;
    if (server->is_opened || !atomic_cell_get(&server->may_serve))
        return;
    server->is_opened = true;
    pws_service_open(&server->service, server->im);
}

static const char *pws_server_unavailable(void *arg)
{
    struct pws_server *server = arg;
    if (admin_health_admission(admin_server_services(server->service.web.admin)).is_refusing)
        return ADMISSION_UNAVAILABLE_TEXT;
    pws_server_open_service(server); /* a client may be faster than the main thread's message */
    return server->is_opened ? NULL : "This node is starting, or not part of a cluster yet";
}

static void pws_server_refuse_query(struct message *self)
{
    pws_admin_answer(CONTAINER_OF(self, struct pws_admin_query, message), ERR_CLOSED);
}

static void pws_server_queried(struct message *self, void *owner)
{
    struct pws_admin_query *query = CONTAINER_OF(self, struct pws_admin_query, message);
    struct pws_server *server = query->taker;
    (void)owner;
    if (server->service.client)
        pws_listing_run(&server->service, query);
    else
        pws_server_refuse_query(self);
}

static void pws_server_service_closed(void *arg)
{
    struct pws_server *server = arg;
    service_thread_closed(&server->thread);
}

static void pws_server_close_service(void *arg)
{
    struct pws_server *server = arg;
    pws_service_close(&server->service, pws_server_service_closed, server);
}

/* The service closes in a later loop iteration: this may run inside the last handler's
 * reply. */
static void pws_server_port_closed(void *arg)
{
    struct pws_server *server = arg;
    if (--server->closing_count == 0)
        loop_call_send(server->service.web.loop, pws_server_close_service, server);
}

static void pws_server_close_ports(void *arg)
{
    struct pws_server *server = arg;
    server->closing_count = 1;
    for (size_t i = 0; i < PWS_SERVER_PORTS; i++) {
        server->closing_count += server->ports[i] != NULL;
        if (server->ports[i])
            httpd_close(server->ports[i], pws_server_port_closed, server);
    }
    pws_server_port_closed(server);
}

/* ---- On the main thread ----------------------------------------------------------------- */

int pws_server_open(const struct web_context *context, struct service_thread_set *threads,
                    struct pws_server **ret_server, struct strbuf *warning, struct strbuf *why)
{
    const struct node_config *node = context->node;
    struct pws_server *server = mem_zeroed(1, sizeof(*server));
    struct web_context *web = &server->service.web;
    const struct httpd_mount mount = {"pws", pws_routes, &server->service};
    *ret_server = server;
    if (node->role == NODE_CONFIG_WITNESS || node->kind != NODE_CONFIG_CENTRAL)
        return 0;
    *web = *context;
    server->thread = (struct service_thread){.close = pws_server_close_ports, .arg = server};
    int rc = service_thread_init(&server->thread, threads, "pws", PWS_SERVER_MAILBOX_MAX);
    if (rc < 0)
        return rc;
    web->loop = server->thread.loop;
    web->auth = auth_service_new(web->credentials, web->loop);
    struct web_listener listener = {.context = web,
                                    .mounts = &mount,
                                    .mount_count = 1,
                                    .unavailable = pws_server_unavailable,
                                    .arg = server,
                                    .warning = warning,
                                    .why = why};
    rc = web_listener_new_tls(node, &server->tls, why);
    if (rc == 0)
        rc = web_listener_open(&listener, "pws", &node->listeners.pws, server->tls,
                               &server->ports[0]);
    if (rc == 0)
        rc = web_listener_open(&listener, "pws_http", &node->listeners.pws_http, NULL,
                               &server->ports[1]);
    server->thread.server_tls = server->tls;
    return rc == 0 ? service_thread_start(&server->thread) : rc;
}

void pws_server_serve(struct pws_server *server, struct im *im)
{
    server->im = im;
    atomic_cell_set(&server->may_serve, 1);
    if (server->service.web.loop)
        loop_call_send(server->service.web.loop, pws_server_open_service, server);
}

int pws_server_ask(struct pws_server *server, struct pws_admin_query *query)
{
    if (!server->service.web.loop)
        return ERR_NOT_FOUND;
    query->message =
        (struct message){.deliver = pws_server_queried, .discard = pws_server_refuse_query};
    query->taker = server;
    return loop_post(server->service.web.loop, &query->message);
}

void pws_server_free(struct pws_server *server)
{
    if (!server)
        return;
    auth_service_free(server->service.web.auth);
    tls_context_free(server->tls);
    free(server);
}
