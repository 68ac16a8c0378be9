/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web_listener.h"

#include "base/net/listener.h"
#include "base/net/tls_context.h"
#include "base/sys/log.h"
#include "base/util/err.h"
#include "cluster/services/config/node_config.h"
#include "node/web/edge/edge_service.h"

enum { WEB_LISTENER_IDLE_MS = 120000 };

int web_listener_new_tls(const struct node_config *node, struct tls_context **ret_tls,
                         struct strbuf *why)
{
    const struct tls_context_config tls = {.cert_file = node->tls.cert,
                                           .sni_directory = node->tls.sni_dir,
                                           .key_file = node->tls.key,
                                           .alpn = {"http/1.1"},
                                           .session_id_context = "web-services"};
    return tls_context_new(&tls, ret_tls, why);
}

int web_listener_open(const struct web_listener *shared, const char *key,
                      const struct node_config_listener *listener, struct tls_context *tls,
                      struct httpd **ret_port)
{
    const struct node_config *node = shared->context->node;
    const struct httpd_config config = {
        .loop = shared->context->loop,
        .address = listener ? listener->bind : NULL,
        .port = listener ? (uint16_t)listener->port : 0,
        .tls = tls,
        .hsts_s = (uint32_t)(node->tls.hsts_ms / 1000),
        .mounts = shared->mounts,
        .mount_count = shared->mount_count,
        .connections_max = node->limits.connections_max,
        .connections_per_address_max = node->limits.connections_per_address_max,
        .request_ms = node->limits.header_seconds * 1000,
        .idle_ms = WEB_LISTENER_IDLE_MS,
        .unavailable = shared->unavailable,
        .arg = shared->arg,
        .proxy = shared->is_public ? &edge_service_public_hooks : &edge_service_hooks,
        .proxy_arg = shared->context};
    if (!listener)
        return httpd_open(&config, ret_port);
    if (!listener->is_enabled)
        return 0;
    int rc = listener_probe(config.address, config.port);
    if (rc == 0)
        rc = httpd_open(&config, ret_port);
    if (rc == 0)
        return 0;
    struct strbuf *text = listener->is_optional ? shared->warning : shared->why;
    strbuf_printf(text, "%scannot listen on %s port %u (listeners.%s): %s",
                  text->size ? "; " : "", config.address, (unsigned)config.port, key,
                  err_name(rc));
    if (!listener->is_optional)
        return rc;
    log_warn("web: cannot open a default port, starting without it", LOG_STR("listener", key),
             LOG_STR("address", config.address), LOG_U64("port", config.port), LOG_RC(rc));
    return 0;
}
