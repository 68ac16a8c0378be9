/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_ports.h"

#include "base/net/listener.h"
#include "base/net/tls_context.h"
#include "cluster/services/config/node_config.h"
#include "node/xmpp/c2s/c2s.h"

/* Probe first: with SO_REUSEPORT, two servers could share a port without an error. */
int node_ports_probe(const struct node_config *config, struct strbuf *why)
{
    const struct node_config_listener *listeners[] = {
        &config->listeners.admin,     &config->listeners.link, &config->listeners.xmpp,
        &config->listeners.xmpps,     &config->listeners.web,  &config->listeners.component,
        &config->listeners.public_web};
    const size_t count = config->role == NODE_CONFIG_WITNESS ? 2 : COUNT_OF(listeners);
    for (size_t i = 0; i < count; i++) {
        const struct node_config_listener *l = listeners[i];
        const int rc = l->is_enabled ? listener_probe(l->bind, (uint16_t)l->port) : 0;
        if (rc < 0) {
            strbuf_printf(why, "cannot listen on %s port %u", l->bind, (unsigned)l->port);
            return rc;
        }
    }
    return 0;
}

int node_ports_open_tls(const struct node_config *node, struct tls_context **contexts,
                        struct strbuf *why)
{
    struct tls_context_config config = {.cert_file = node->tls.cert,
                                        .key_file = node->tls.key,
                                        .sni_directory = node->tls.sni_dir,
                                        .client_ca_file =
                                            node->tls.client_ca[0] ? node->tls.client_ca : NULL,
                                        .alpn = {"xmpp-client"},
                                        .session_id_context = "xmpp-client"};
    int rc = tls_context_new(&config, &contexts[C2S_LISTENER_STARTTLS], why);
    config.session_id_context = "xmpps-client";
    config.is_alpn_required = true;
    if (rc == 0)
        rc = tls_context_new(&config, &contexts[C2S_LISTENER_TLS], why);
    config.session_id_context = "web-client";
    config.alpn[0] = "http/1.1";
    config.client_ca_file = NULL; /* a browser would ask its user for a certificate */
    if (rc == 0)
        rc = tls_context_new(&config, &contexts[C2S_LISTENER_WEB], why);
    return rc;
}
