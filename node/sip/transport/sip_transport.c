/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/transport/sip_transport.h"

#include "base/net/datagram.h"
#include "base/net/listener.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/capture/capture_tap.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/telephony/phone/phone_admission.h"
#include "node/sip/transport/sip_connection.h"
#include "proto/sip/sip_stun.h"

/* A wildcard IPv6 socket serves IPv4 too. */
static int transport_send_datagram(const struct sip_transport *t, const struct sip_hop *hop,
                                   struct span bytes)
{
    const bool is_v6 = !sip_hop_is_v4(hop);
    struct datagram *udp = t->udp[is_v6] ? t->udp[is_v6] : t->udp[!is_v6];
    struct sockaddr_storage peer;
    sip_hop_to_socket(hop, &peer);
    return udp ? datagram_send(udp, &peer, bytes) : ERR_CLOSED;
}

static void transport_answer_stun(const struct sip_transport *t, struct span bytes,
                                  const struct sip_hop *source)
{
    CLEANUP(strbuf_done) struct strbuf response = {0};
    struct sockaddr_storage peer;
    sip_hop_to_socket(source, &peer);
    if (sip_stun_answer(bytes, &peer, &response))
        (void)transport_send_datagram(t, source, strbuf_span(&response));
}

void sip_transport_received(const struct sip_transport *transport, struct span bytes,
                            unsigned fault, const struct sip_hop *source)
{
    if (capture_tap_is_on())
        capture_tap_sip(source->address, true, bytes);
    transport->events.received(bytes, fault, source, transport->events.arg);
}

static void transport_datagram(struct span bytes, const struct sockaddr_storage *peer,
                               void *arg)
{
    const struct sip_transport *t = arg;
    struct sip_hop source = {.transport = SIP_HOP_UDP};
    sip_hop_from_socket(&source, peer);
    if (bytes.size > 4 && bytes.ptr[0] == '\0') /* RFC 5626, 8 */
        transport_answer_stun(t, bytes, &source);
    else
        sip_transport_received(t, bytes, 0, &source);
}

static void transport_datagram_refused(struct span bytes, bool is_closed, void *arg)
{
    const struct sip_transport *t = arg;
    t->events.refused(bytes, is_closed, t->events.arg);
}

static void transport_accepted_tcp(int fd, const struct sockaddr_storage *peer, void *arg)
{
    sip_connection_accept(arg, fd, peer, SIP_HOP_TCP);
}

static void transport_accepted_tls(int fd, const struct sockaddr_storage *peer, void *arg)
{
    sip_connection_accept(arg, fd, peer, SIP_HOP_TLS);
}

static void transport_accepted_wss(int fd, const struct sockaddr_storage *peer, void *arg)
{
    sip_connection_accept(arg, fd, peer, SIP_HOP_WSS);
}

static const struct {
    const char *key; /* in the node file */
    size_t offset;
    listener_accepted_fn accepted;
} transport_listeners[SIP_HOP_TRANSPORTS] = {
    {"sip", offsetof(struct node_config, listeners.sip), NULL},
    {"sip", offsetof(struct node_config, listeners.sip), transport_accepted_tcp},
    {"sips", offsetof(struct node_config, listeners.sips), transport_accepted_tls},
    {"sip_wss", offsetof(struct node_config, listeners.sip_wss), transport_accepted_wss},
};

static bool transport_is_wildcard(const char *address)
{
    return strcmp(address, "0.0.0.0") == 0 || strcmp(address, "::") == 0;
}

/* As with listener_open(), the machine need not have the second address. */
static int transport_bind_udp(struct sip_transport *t,
                              const struct node_config_listener *config, uint16_t *port)
{
    const struct datagram_events events = {transport_datagram, transport_datagram_refused, t};
    const bool is_v6 = config->bind[strcspn(config->bind, ": ")] == ':';
    char address[NODE_CONFIG_ADDRESS_SIZE];
    (void)node_config_bind_address(config, is_v6, address);
    int rc = datagram_open(t->context->loop, address, *port, &events, &t->udp[is_v6]);
    if (rc < 0)
        return rc;
    *port = datagram_port(t->udp[is_v6]);
    if (node_config_bind_address(config, !is_v6, address))
        rc = datagram_open(t->context->loop, address, *port, &events, &t->udp[!is_v6]);
    return rc == UV_EADDRNOTAVAIL || rc == UV_EAFNOSUPPORT ? 0 : rc;
}

static int transport_bind(struct sip_transport *t, const struct node_config_listener *config,
                          enum sip_hop_transport over, uint16_t *port)
{
    if (over == SIP_HOP_UDP)
        return transport_bind_udp(t, config, port);
    int rc = listener_probe(config->bind, *port);
    if (rc == 0)
        rc = listener_open(t->context->loop, config->bind, *port, NULL,
                           transport_listeners[over].accepted, t, &t->listeners[over]);
    if (rc == 0)
        *port = listener_port(t->listeners[over]);
    return rc;
}

/* What a peer of one IP family is told: the bound address; or with `listen` or a wildcard, what
 * the node advertises. */
static void transport_format_sent_by(const struct node_config *node,
                                     const struct node_config_listener *config, bool is_v6,
                                     uint16_t port, struct strbuf *out)
{
    char bound[NODE_CONFIG_ADDRESS_SIZE];
    struct sip_hop self = {.port = port};
    const bool has_listen = strcmp(config->bind, node->listen) == 0;
    const char *address =
        node_config_bind_address(config, is_v6, bound) ? bound : config->address;
    if (has_listen && node->host[0]) {
        strbuf_printf(out, "%s:%u", node->host, (unsigned)port);
        return;
    }
    if (has_listen || transport_is_wildcard(address)) {
        address = node->addresses[0];
        for (size_t i = node->address_count; i-- > 0;)
            if ((strchr(node->addresses[i], ':') != NULL) == is_v6)
                address = node->addresses[i];
    }
    sip_hop_set_address(&self, span_text(address));
    sip_hop_format(out, &self);
}

static int transport_listen(struct sip_transport *t, enum sip_hop_transport over,
                            struct strbuf *warning, struct strbuf *why)
{
    const struct node_config *node = t->context->node;
    const struct node_config_listener *config =
        (const void *)((const char *)node + transport_listeners[over].offset);
    const char *key = transport_listeners[over].key;
    uint16_t port = (uint16_t)config->port;
    const int rc = config->is_enabled ? transport_bind(t, config, over, &port) : 0;
    for (size_t is_v6 = 0; is_v6 < 2; is_v6++)
        transport_format_sent_by(node, config, is_v6, port, &t->sent_by[is_v6][over]);
    if (rc == 0)
        return 0;
    struct strbuf *text = config->is_optional ? warning : why;
    strbuf_printf(text, "%scannot listen on %s %s port %u (listeners.%s): %s",
                  text->size ? "; " : "", config->bind, over == SIP_HOP_UDP ? "UDP" : "TCP",
                  (unsigned)config->port, key, err_name(rc));
    if (!config->is_optional)
        return rc;
    log_warn("sip: cannot open a default port, starting without it", LOG_STR("listener", key),
             LOG_STR("transport", sip_hop_transport_name(over)),
             LOG_STR("address", config->bind), LOG_U64("port", config->port), LOG_RC(rc));
    return 0;
}

int sip_transport_open(struct sip_context *context, const struct sip_transport_events *events,
                       struct sip_transport **ret_transport, struct strbuf *warning,
                       struct strbuf *why)
{
    const struct node_config *node = context->node;
    struct sip_transport *t = mem_zeroed(1, sizeof(*t));
    const struct tls_context_config client = {.cert_file = node->tls.cert,
                                              .key_file = node->tls.key,
                                              .session_id_context = "sip",
                                              .side = TLS_CONTEXT_CLIENT};
    struct tls_context_config server = client;
    server.side = TLS_CONTEXT_SERVER;
    server.sni_directory = node->tls.sni_dir;
    server.client_ca_file = node->tls.client_ca[0] ? node->tls.client_ca : NULL;
    *ret_transport = t;
    t->context = context;
    t->events = *events;
    t->admission = phone_admission_new(context->replica);
    entropy_fill(&t->last_number, sizeof(t->last_number));
    t->connection_gauge =
        metric_gauge("sip_connections", "SIP connections over TCP, TLS and WebSocket.");
    t->refused_connections = metric_counter("sip_connections_refused_total",
                                            "SIP connections refused at a connection limit.");
    int rc = tls_context_new(&server, &t->server_tls, why);
    if (rc == 0)
        rc = tls_context_new(&client, &t->client_tls, why);
    for (int over = 0; over < SIP_HOP_TRANSPORTS && rc == 0; over++)
        rc = transport_listen(t, (enum sip_hop_transport)over, warning, why);
    return rc;
}

void sip_transport_close(struct sip_transport *transport)
{
    transport->is_closing = true;
    for (size_t i = 0; i < COUNT_OF(transport->udp); i++)
        datagram_close(STEAL(transport->udp[i]));
    for (size_t i = 0; i < SIP_HOP_TRANSPORTS; i++)
        listener_close(transport->listeners[i]);
    sip_connection_close_all(transport);
}

void sip_transport_free(struct sip_transport *transport)
{
    if (!transport)
        return;
    for (size_t i = 0; i < SIP_HOP_TRANSPORTS; i++) {
        strbuf_done(&transport->sent_by[0][i]);
        strbuf_done(&transport->sent_by[1][i]);
    }
    hashmap_done(&transport->connections);
    hashmap_done(&transport->outgoing);
    hashmap_done(&transport->addresses);
    hashmap_done(&transport->flows);
    phone_admission_free(transport->admission);
    tls_context_free(transport->server_tls);
    tls_context_free(transport->client_tls);
    free(transport);
}

int sip_transport_send(struct sip_transport *transport, const struct sip_hop *hop,
                       struct span bytes)
{
    if (hop->transport == SIP_HOP_UDP && capture_tap_is_on())
        capture_tap_sip(hop->address, false, bytes);
    if (hop->transport == SIP_HOP_UDP)
        return transport_send_datagram(transport, hop, bytes);
    struct sip_connection *connection = sip_connection_find(transport, hop);
    if (connection)
        sip_connection_write(connection, bytes, NULL);
    return connection ? 0 : ERR_CLOSED;
}

const char *sip_transport_sent_by(const struct sip_transport *transport,
                                  const struct sip_hop *to, enum sip_hop_transport over)
{
    return strbuf_span(&transport->sent_by[!sip_hop_is_v4(to)][over]).ptr;
}

void sip_transport_add_via(const struct sip_transport *transport, struct strbuf *out,
                           const struct sip_hop *to, enum sip_hop_transport over)
{
    static const char *const starts[] = {"Via: SIP/2.0/UDP ", "Via: SIP/2.0/TCP ",
                                         "Via: SIP/2.0/TLS ", "Via: SIP/2.0/WSS "};
    strbuf_add_text(out, starts[over]);
    strbuf_add_text(out, sip_transport_sent_by(transport, to, over));
}

void sip_transport_add_contact(const struct sip_transport *transport, struct strbuf *out,
                               const struct sip_hop *to, bool is_secure)
{
    const enum sip_hop_transport over = (enum sip_hop_transport)to->transport;
    static const char *const ends[] = {">\r\n", ";transport=tcp>\r\n", ";transport=tls>\r\n",
                                       ";transport=ws>\r\n"};
    struct span host = span_text(transport->context->settings->sip_contact_host);
    const bool has_tls = over == SIP_HOP_TLS || over == SIP_HOP_WSS;
    if (has_tls && host.size > 0) /* a port in the setting does not apply to TLS */
        host.size = host.ptr[0] == '['
                        ? strcspn(host.ptr, "]") + (strchr(host.ptr, ']') != NULL)
                        : strcspn(host.ptr, ":");
    is_secure = is_secure && has_tls;
    strbuf_add_text(out, is_secure ? "Contact: <sips:" : "Contact: <sip:");
    strbuf_add(out, host.size ? host : span_text(sip_transport_sent_by(transport, to, over)));
    strbuf_add_text(out, ends[is_secure && over == SIP_HOP_TLS ? 0 : over]);
}
