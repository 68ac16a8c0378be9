/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip_server.h"

#include <assert.h>

#include "admin/admin_server.h"
#include "admin/system/admin_health.h"
#include "base/event/atomic_cell.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/telephony/phone/phone_users.h"
#include "node/im/hub/im_hub.h"
#include "node/sip/core/sip_client.h"
#include "node/sip/core/sip_dispatch.h"
#include "node/sip/core/sip_random.h"
#include "node/sip/core/sip_requests.h"
#include "node/sip/sip_modules.h"
#include "node/sip/status/sip_listing.h"
#include "node/sip/transport/sip_connection.h"
#include "node/sip/transport/sip_locator.h"
#include "node/sip/transport/sip_transport.h"
#include "node/thread/loop_call.h"
#include "node/thread/service_thread.h"
#include "proto/xml/xml_document.h"

enum { SERVER_MAILBOX_MAX = 65536, SERVER_MODULES_MAX = 16, SERVER_TICK_MS = 1000 };

struct sip_server {
    struct sip_context context; /* without a loop if there is no SIP on this node */
    struct cluster_settings settings;
    struct sip_random random;
    struct {
        const struct sip_module *module;
        void *state;
    } open[SERVER_MODULES_MAX];
    size_t open_count;
    struct wheel_timer tick;
    struct strbuf warning;
    struct atomic_cell may_serve; /* set by the main thread */
    bool is_opened;               /* on the SIP thread: the modules are or were open */
    bool was_refusing;            /* at the last tick */
    struct service_thread thread;
};

/* ---- On the SIP thread ------------------------------------------------------------------ */

static void sip_server_open_modules(void *arg);

static void sip_server_received(struct span bytes, unsigned fault, const struct sip_hop *source,
                                void *arg)
{
    struct sip_server *server = arg;
    /* A client that has seen the node ready may be faster than the main thread's message. */
    if (!server->is_opened && atomic_cell_get(&server->may_serve))
        sip_server_open_modules(server);
    sip_dispatch_received(server->context.dispatch, bytes, fault, source);
}

static void sip_server_refused(struct span datagram, bool is_closed, void *arg)
{
    const struct sip_server *server = arg;
    sip_client_refused(server->context.client, datagram, is_closed);
}

/* Clients that get 503 or lose their connection try the next node (RFC 3263, 4.3). A drained
 * node closes its connections only once, because it may still have notifications to send. */
static void sip_server_follow_admission(struct sip_server *server)
{
    const struct admission admission =
        admin_health_admission(admin_server_services(server->context.admin));
    sip_dispatch_set_serving(server->context.dispatch, !admission.is_refusing);
    if (admission.is_unfit || (admission.is_refusing && !server->was_refusing))
        sip_connection_close_all(server->context.transport);
    server->was_refusing = admission.is_refusing;
}

static void sip_server_ticked(struct wheel_timer *timer, void *arg)
{
    struct sip_server *server = arg;
    struct loop *loop = server->context.loop;
    sip_server_follow_admission(server);
    sip_context_refresh(&server->context);
    for (size_t i = 0; i < server->open_count; i++)
        if (server->open[i].module->tick)
            server->open[i].module->tick(server->open[i].state);
    loop_timer_next(loop, timer, SERVER_TICK_MS);
}

static void sip_server_open_modules(void *arg)
{
    struct sip_server *server = arg;
    struct sip_context *context = &server->context;
    const bool is_central = context->node->kind == NODE_CONFIG_CENTRAL;
    if (server->is_opened)
        return;
    server->is_opened = true;
    sip_context_refresh(context);
    context->hub = im_hub_open(context->im, context->loop);
    for (const struct sip_module *const *each = sip_modules; *each; each++) {
        const struct sip_module *module = *each;
        if (is_central ? module->is_telephony_only : module->is_central_only)
            continue;
        assert(server->open_count < SERVER_MODULES_MAX);
        void *state = module->open ? module->open(context) : context;
        server->open[server->open_count].module = module;
        server->open[server->open_count++].state = state;
        sip_dispatch_add(context->dispatch, module->routes, state);
    }
    sip_dispatch_set_serving(
        context->dispatch,
        !admin_health_admission(admin_server_services(context->admin)).is_refusing);
    server->tick = (struct wheel_timer){.expired = sip_server_ticked, .arg = server};
    loop_timer_after(context->loop, &server->tick, SERVER_TICK_MS);
}

static void sip_server_refuse_query(struct message *self)
{
    sip_admin_answer(CONTAINER_OF(self, struct sip_admin_query, message), ERR_CLOSED);
}

static void sip_server_queried(struct message *self, void *owner)
{
    struct sip_admin_query *query = CONTAINER_OF(self, struct sip_admin_query, message);
    struct sip_server *server = query->taker;
    (void)owner;
    if (wheel_is_set(&server->tick)) /* the modules are open */
        sip_listing_run(&server->context, query);
    else
        sip_server_refuse_query(self);
}

static void sip_server_hub_closed(void *arg)
{
    struct sip_server *server = arg;
    struct sip_context *context = &server->context;
    context->hub = NULL;
    for (; server->open_count > 0; server->open_count--)
        if (server->open[server->open_count - 1].module->release)
            server->open[server->open_count - 1].module->release(
                server->open[server->open_count - 1].state);
    sip_requests_free(context->requests);
    sip_client_free(context->client);
    sip_locator_free(context->locator);
    sip_transport_close(context->transport);
    sip_dispatch_free(context->dispatch);
    service_thread_closed(&server->thread);
}

static void sip_server_close_modules(void *arg)
{
    struct sip_server *server = arg;
    sip_dispatch_set_serving(server->context.dispatch, false);
    wheel_cancel(loop_wheel(server->context.loop), &server->tick);
    for (size_t i = server->open_count; i-- > 0;)
        if (server->open[i].module->close)
            server->open[i].module->close(server->open[i].state);
    if (server->context.hub)
        im_hub_close(server->context.hub, sip_server_hub_closed, server);
    else
        sip_server_hub_closed(server);
}

/* ---- On the main thread ----------------------------------------------------------------- */

int sip_server_open(const struct sip_context *context, struct service_thread_set *threads,
                    struct sip_server **ret_server, struct strbuf *why)
{
    const struct node_config *node = context->node;
    struct sip_server *server = mem_zeroed(1, sizeof(*server));
    const struct sip_transport_events events = {sip_server_received, sip_server_refused,
                                                server};
    struct sip_context *own = &server->context;
    *ret_server = server;
    if (node->role == NODE_CONFIG_WITNESS ||
        (!node->listeners.sip.is_enabled && !node->listeners.sips.is_enabled &&
         !node->listeners.sip_wss.is_enabled))
        return 0;
    *own = *context;
    server->thread = (struct service_thread){.close = sip_server_close_modules, .arg = server};
    int rc = service_thread_init(&server->thread, threads, "sip", SERVER_MAILBOX_MAX);
    if (rc < 0)
        return rc;
    own->loop = server->thread.loop;
    cluster_settings_reset(&server->settings);
    own->settings = &server->settings;
    own->random = &server->random;
    own->xml = xml_document_parser_new();
    own->users = phone_users_new(own->replica);
    own->locator = sip_locator_new(own);
    own->client = sip_client_new(own);
    own->requests = sip_requests_new(own);
    own->dispatch = sip_dispatch_new(own);
    rc = sip_transport_open(own, &events, &own->transport, &server->warning, why);
    if (rc < 0)
        return rc;
    server->thread.server_tls = own->transport->server_tls;
    server->thread.client_tls = own->transport->client_tls;
    return service_thread_start(&server->thread);
}

void sip_server_serve(struct sip_server *server, struct im *im, const char *domain)
{
    server->context.im = im;
    server->context.domain = domain;
    atomic_cell_set(&server->may_serve, 1);
    if (server->context.loop)
        loop_call_send(server->context.loop, sip_server_open_modules, server);
}

const char *sip_server_warning(const struct sip_server *server)
{
    return strbuf_span(&server->warning).ptr;
}

int sip_server_list(struct sip_server *server, struct sip_admin_query *query)
{
    if (!server->context.loop || server->context.node->kind != NODE_CONFIG_CENTRAL)
        return ERR_NOT_FOUND;
    query->message =
        (struct message){.deliver = sip_server_queried, .discard = sip_server_refuse_query};
    query->taker = server;
    return loop_post(server->context.loop, &query->message);
}

void sip_server_free(struct sip_server *server)
{
    if (!server)
        return;
    sip_transport_free(server->context.transport);
    phone_users_free(server->context.users);
    xml_document_parser_free(server->context.xml);
    strbuf_done(&server->warning);
    free(server);
}
