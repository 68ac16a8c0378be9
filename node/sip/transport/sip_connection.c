/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/transport/sip_connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "base/net/bytestream.h"
#include "base/net/dial.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/services/capture/capture_tap.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/telephony/phone/phone_admission.h"
#include "cluster/services/telephony/phone/phone_certificate.h"
#include "node/sip/transport/sip_flow.h"
#include "node/sip/transport/sip_websocket.h"
#include "proto/sip/sip_framer.h"

enum {
    CONNECTION_IDLE_MARGIN_MS = 60000,
    CONNECTION_PROBE_S = 8,
    CONNECTION_SILENCE_MS = 32000,
    /* An outgoing connection whose requests go unanswered takes no new ones after the first
     * time, and ends after the second, when their transactions have timed out. */
    CONNECTION_SUSPECT_MS = 8000,
    CONNECTION_UNANSWERED_MS = 40000,
    CONNECTION_TRUNK_OUTPUT_MAX = 64 << 20, /* one trunk carries the dialogs of many phones */
};

struct sip_connection {
    struct sip_transport *transport;
    struct sip_hop hop;
    struct bytestream *stream; /* NULL while connecting */
    int fd;                    /* of the stream */
    struct sip_framer framer;
    struct sip_websocket *websocket; /* replaces the framer; NULL on TCP and TLS */
    LIST_HEAD(, sip_connection_waiter) waiters;
    struct wheel_timer timer;
    uint64_t opened_ms, active_ms;
    uint64_t message_ms; /* when the incomplete message began, or 0 */
    bool is_admitted, is_ready;
    const char *error; /* why we ended it */

    /* For outgoing connections. */
    struct dial *dial;
    uint64_t asked_ms; /* of the first request since anything was received, or 0 */
    struct strbuf key, held;
    char *tls_name, *tls_ca;
};

static struct span connection_number(const struct sip_hop *hop)
{
    return span_of(&hop->connection, sizeof(hop->connection));
}

/* Changes the number of connections from the hop's address, and returns it. */
static uint32_t connection_count_address(struct sip_transport *t, struct sip_hop hop,
                                         int change)
{
    cidr_client_network(hop.address);
    const struct span key = span_of(hop.address, sizeof(hop.address));
    uint32_t *cell = hashmap_find(&t->addresses, key);
    if (!cell)
        hashmap_set(&t->addresses, key, cell = mem_zeroed(1, sizeof(*cell)));
    const uint32_t count = *cell += (uint32_t)change;
    if (count == 0)
        free(hashmap_remove(&t->addresses, key));
    return count;
}

static void connection_end(struct sip_connection *c, const char *why)
{
    struct sip_transport *t = c->transport;
    hashmap_remove(&t->connections, connection_number(&c->hop));
    if (c->key.size == 0)
        connection_count_address(t, c->hop, -1);
    else if (hashmap_find(&t->outgoing, strbuf_span(&c->key)) == c)
        hashmap_remove(&t->outgoing, strbuf_span(&c->key));
    metric_add(t->connection_gauge, -1);
    wheel_cancel(loop_wheel(t->context->loop), &c->timer);
    while (!LIST_EMPTY(&c->waiters)) {
        struct sip_connection_waiter *waiter = LIST_FIRST(&c->waiters);
        sip_connection_stop_waiting(waiter);
        waiter->lost(waiter, c->error ? c->error : why);
    }
    sip_flow_report(t, &c->hop, false);
    sip_framer_done(&c->framer);
    sip_websocket_free(c->websocket);
    strbuf_done(&c->key);
    strbuf_done(&c->held);
    free(c->tls_name);
    free(c->tls_ca);
    free(c);
}

static uint64_t connection_deadline(const struct sip_connection *c)
{
    const struct sip_context *context = c->transport->context;
    const uint64_t timeout_ms = context->node->limits.header_seconds * 1000ULL;
    if (!c->is_admitted)
        return c->opened_ms + timeout_ms;
    if (c->message_ms)
        return c->message_ms + timeout_ms;
    if (c->asked_ms)
        return c->asked_ms + CONNECTION_UNANSWERED_MS;
    return c->active_ms + context->settings->sip_expires_max_ms + CONNECTION_IDLE_MARGIN_MS;
}

static void connection_timer_expired(struct wheel_timer *timer, void *arg)
{
    struct sip_connection *c = arg;
    struct loop *loop = c->transport->context->loop;
    if (loop_now_ms(loop) < connection_deadline(c))
        wheel_set(loop_wheel(loop), timer, connection_deadline(c));
    else
        bytestream_close(c->stream);
}

/* These two return whether part of a message has arrived. */
static bool connection_read_stream(struct sip_connection *c, struct span bytes)
{
    const struct sip_transport *t = c->transport;
    struct span frame = SPAN_NONE;
    while (!bytestream_is_closing(c->stream)) {
        const enum sip_framer_event event = sip_framer_feed(&c->framer, &bytes, &frame);
        if (event == SIP_FRAMER_MORE)
            break;
        c->message_ms = 0;
        if (event == SIP_FRAMER_PING) {
            bytestream_write(c->stream, SPAN("\r\n"));
        } else if (event == SIP_FRAMER_MESSAGE) {
            sip_transport_received(t, frame, 0, &c->hop);
        } else {
            sip_transport_received(t, frame, event == SIP_FRAMER_TOO_BIG ? 513 : 400, &c->hop);
            bytestream_close(c->stream);
        }
    }
    return sip_framer_is_inside(&c->framer);
}

static bool connection_read_websocket(struct sip_connection *c, struct span bytes)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct sip_transport *t = c->transport;
    struct span message = SPAN_NONE;
    while (!bytestream_is_closing(c->stream)) {
        strbuf_clear(&out);
        const enum sip_websocket_event event =
            sip_websocket_feed(c->websocket, &bytes, &out, &message);
        bytestream_write(c->stream, strbuf_span(&out));
        if (event == SIP_WEBSOCKET_MORE)
            break;
        c->message_ms = 0;
        if (event == SIP_WEBSOCKET_MESSAGE)
            sip_transport_received(t, message, 0, &c->hop);
        else
            bytestream_close(c->stream);
    }
    return sip_websocket_is_inside(c->websocket);
}

static void connection_received(struct span bytes, void *arg)
{
    struct sip_connection *c = arg;
    struct loop *loop = c->transport->context->loop;
    c->active_ms = loop_now_ms(loop);
    c->asked_ms = 0;
    const bool is_inside =
        c->websocket ? connection_read_websocket(c, bytes) : connection_read_stream(c, bytes);
    if (is_inside && !c->message_ms) {
        c->message_ms = c->active_ms;
        wheel_set(loop_wheel(loop), &c->timer, connection_deadline(c));
    }
}

/* NULL if the certificate matches the expected server (RFC 5922, 7.3), else the reason. */
static const char *connection_verify_server(struct sip_connection *c)
{
    struct sockaddr_storage address;
    SSL *ssl = bytestream_tls(c->stream);
    const struct phone_admission_source source = {.address = &address,
                                                  .is_tls = true,
                                                  .certificate = SSL_get0_peer_certificate(ssl),
                                                  .chain = SSL_get_peer_cert_chain(ssl)};
    sip_hop_to_socket(&c->hop, &address);
    if (!source.certificate)
        return "the server sent no certificate";
    if (!c->tls_ca && phone_admission_check(c->transport->admission, &source).is_trusted)
        return NULL;
    if (!phone_certificate_names(source.certificate, c->tls_name))
        return "the server's certificate is for another name";
    X509_STORE *store = phone_certificate_store(c->tls_ca ? c->tls_ca : "");
    const char *wrong = store
                            ? phone_certificate_verify(store, source.certificate, source.chain)
                            : "the CA is not a PEM certificate";
    X509_STORE_free(store);
    return wrong;
}

static void connection_ready(void *arg)
{
    struct sip_connection *c = arg;
    if (c->tls_name)
        c->error = connection_verify_server(c);
    if (c->error) {
        log_warn("sip: server certificate refused", LOG_STR("name", c->tls_name),
                 LOG_STR("why", c->error));
        bytestream_abort(c->stream);
        return;
    }
    c->is_ready = true;
    bytestream_write(c->stream, strbuf_span(&c->held));
    strbuf_done(&c->held);
    c->held = (struct strbuf){0};
}

static void connection_closed(int rc, void *arg)
{
    connection_end(arg,
                   rc == ERR_TLS ? "the TLS handshake failed" : "the connection was closed");
}

static void connection_start(struct sip_connection *c, int fd)
{
    static const struct bytestream_events events = {.opened = connection_ready,
                                                    .received = connection_received,
                                                    .closed = connection_closed};
    const struct sip_transport *t = c->transport;
    const int on = 1;
    c->fd = fd;
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    const int rc = bytestream_open(t->context->loop, fd, &events, c, &c->stream);
    if (rc < 0) {
        connection_end(c, err_name(rc));
        return;
    }
    wheel_set(loop_wheel(t->context->loop), &c->timer, connection_deadline(c));
    if (c->key.size > 0)
        bytestream_set_output_max(c->stream, CONNECTION_TRUNK_OUTPUT_MAX);
    if (c->hop.transport == SIP_HOP_TCP) {
        connection_ready(c);
        return;
    }
    (void)bytestream_start_tls(c->stream, c->tls_name ? t->client_tls : t->server_tls);
    if (c->tls_name)
        (void)SSL_set_tlsext_host_name(bytestream_tls(c->stream), c->tls_name);
    else if (c->hop.transport == SIP_HOP_WSS) /* a browser would prompt for a certificate */
        SSL_set_verify(bytestream_tls(c->stream), SSL_VERIFY_NONE, NULL);
    else
        tls_pem_ask_any_certificate(bytestream_tls(c->stream));
}

/* NULL at the limit. */
static struct sip_connection *connection_new(struct sip_transport *t, const struct sip_hop *hop)
{
    if (t->is_closing ||
        hashmap_count(&t->connections) >= t->context->node->limits.connections_max)
        return NULL;
    struct sip_connection *c = mem_zeroed(1, sizeof(*c));
    c->transport = t;
    c->hop = *hop;
    do
        c->hop.connection = ++t->last_number;
    while (c->hop.connection == 0 || hashmap_find(&t->connections, connection_number(&c->hop)));
    c->opened_ms = c->active_ms = loop_now_ms(t->context->loop);
    c->timer = (struct wheel_timer){.expired = connection_timer_expired, .arg = c};
    hashmap_set(&t->connections, connection_number(&c->hop), c);
    metric_add(t->connection_gauge, 1);
    return c;
}

void sip_connection_accept(struct sip_transport *transport, int fd,
                           const struct sockaddr_storage *peer, enum sip_hop_transport over)
{
    const uint32_t address_max = transport->context->node->limits.connections_per_address_max;
    struct sip_hop hop = {.transport = (uint16_t)over};
    sip_hop_from_socket(&hop, peer);
    const bool is_allowed =
        connection_count_address(transport, hop, 1) <= address_max || address_max == 0;
    struct sip_connection *c = is_allowed ? connection_new(transport, &hop) : NULL;
    if (c) {
        c->websocket = over == SIP_HOP_WSS ? sip_websocket_new() : NULL;
        connection_start(c, fd);
        return;
    }
    connection_count_address(transport, hop, -1);
    metric_add(transport->refused_connections, 1);
    (void)close(fd);
}

static void connection_dialled(int result, void *arg)
{
    struct sip_connection *c = arg;
    c->dial = NULL;
    if (result >= 0)
        connection_start(c, result);
    else if (result == UV_ECONNREFUSED)
        connection_end(c, SIP_CONNECTION_REFUSED);
    else
        connection_end(c,
                       result == ERR_TIMEOUT ? "the connection timed out" : err_name(result));
}

static bool connection_is_usable(const struct sip_connection *c)
{
    return c && !(c->stream && bytestream_is_closing(c->stream));
}

struct sip_connection *sip_connection_to(struct sip_transport *transport,
                                         const struct sip_connection_peer *peer)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    CLEANUP(strbuf_done) struct strbuf address = {0};
    const bool is_tls = peer->hop.transport == SIP_HOP_TLS;
    struct sip_hop hop = peer->hop;
    hop.connection = 0;
    strbuf_add(&key, span_of(&hop, sizeof(hop)));
    if (is_tls) {
        strbuf_add_u64be(&key, peer->tls_ca ? hashmap_hash(span_text(peer->tls_ca)) : 0);
        strbuf_add_text(&key, peer->tls_name);
    }
    struct sip_connection *c = hashmap_find(&transport->outgoing, strbuf_span(&key));
    if (connection_is_usable(c) &&
        (!c->asked_ms ||
         loop_now_ms(transport->context->loop) - c->asked_ms < CONNECTION_SUSPECT_MS))
        return c;
    c = connection_new(transport, &hop);
    if (!c)
        return NULL;
    c->is_admitted = true;
    strbuf_add(&c->key, strbuf_span(&key));
    hashmap_set(&transport->outgoing, strbuf_span(&key), c);
    if (is_tls)
        c->tls_name = mem_text(peer->tls_name, strlen(peer->tls_name));
    if (is_tls && peer->tls_ca)
        c->tls_ca = mem_text(peer->tls_ca, strlen(peer->tls_ca));
    sip_hop_add_address(&address, &hop);
    (void)dial_start(transport->context->loop, (const char *const[]){address.data}, 1, hop.port,
                     peer->connect_ms, connection_dialled, c, &c->dial);
    char source[NODE_CONFIG_ADDRESS_SIZE];
    if (node_config_bind_address(&transport->context->node->listeners.sip, !sip_hop_is_v4(&hop),
                                 source))
        dial_set_source(c->dial, source);
    return c;
}

struct sip_connection *sip_connection_find(const struct sip_transport *transport,
                                           const struct sip_hop *hop)
{
    struct sip_connection *c = hashmap_find(&transport->connections, connection_number(hop));
    return connection_is_usable(c) && memcmp(&c->hop, hop, sizeof(*hop)) == 0 ? c : NULL;
}

void sip_connection_write(struct sip_connection *connection, struct span bytes,
                          struct sip_connection_waiter *waiter)
{
    CLEANUP(strbuf_done) struct strbuf frame = {0};
    connection->active_ms = loop_now_ms(connection->transport->context->loop);
    if (capture_tap_is_on())
        capture_tap_sip(connection->hop.address, false, bytes);
    if (connection->websocket) {
        sip_websocket_frame(&frame, bytes);
        bytes = strbuf_span(&frame);
    }
    if (connection->is_ready)
        bytestream_write(connection->stream, bytes);
    else if (connection->held.size + bytes.size <= CONNECTION_TRUNK_OUTPUT_MAX)
        strbuf_add(&connection->held, bytes); /* else its transaction times out */
    if (!waiter)
        return;
    LIST_INSERT_HEAD(&connection->waiters, waiter, entry);
    if (connection->key.size == 0 || connection->asked_ms)
        return;
    connection->asked_ms = connection->active_ms;
    if (connection->stream)
        wheel_set(loop_wheel(connection->transport->context->loop), &connection->timer,
                  connection_deadline(connection));
}

void sip_connection_stop_waiting(struct sip_connection_waiter *waiter)
{
    if (LIST_IS_LINKED(waiter, entry))
        LIST_UNLINK(waiter, entry);
}

SSL *sip_connection_tls(struct sip_connection *connection)
{
    return bytestream_tls(connection->stream);
}

void sip_connection_admit(struct sip_connection *connection, bool is_trunk)
{
    connection->is_admitted = true;
    if (is_trunk)
        bytestream_set_output_max(connection->stream, CONNECTION_TRUNK_OUTPUT_MAX);
}

void sip_connection_keep_alive(struct sip_connection *connection, uint64_t idle_ms)
{
    const int idle_s = (int)(idle_ms / 1000), probe_s = CONNECTION_PROBE_S;
    const unsigned limit_ms = (unsigned)idle_ms + CONNECTION_SILENCE_MS;
    (void)setsockopt(connection->fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
    (void)setsockopt(connection->fd, IPPROTO_TCP, TCP_KEEPINTVL, &probe_s, sizeof(probe_s));
    (void)setsockopt(connection->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms,
                     sizeof(limit_ms));
}

void sip_connection_close_all(struct sip_transport *transport)
{
    const size_t count = hashmap_count(&transport->connections);
    void **all = mem_zeroed(count + 1, sizeof(void *));
    for (size_t at = 0, i = 0; i < count; i++)
        hashmap_next(&transport->connections, &at, NULL, &all[i]);
    for (size_t i = 0; i < count; i++) {
        struct sip_connection *c = all[i];
        if (c->stream) {
            bytestream_close(c->stream);
            continue;
        }
        dial_cancel(c->dial);
        connection_end(c, "the node is stopping");
    }
    free(all);
}
