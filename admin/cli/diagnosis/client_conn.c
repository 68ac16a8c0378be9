/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/diagnosis/client_conn.h"

#include <arpa/inet.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <stdarg.h>
#include <unistd.h>

#include "base/net/dns_lookup.h"
#include "base/net/reach.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/http/http1_reply.h"
#include "proto/http/url_place.h"

enum { CONN_TOTAL_MS = 10000, CONN_CONNECT_MS = 3000, CONN_READ_SIZE = 16384 };

bool client_conn_fail(struct client_conn *c, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(c->error, sizeof(c->error), format, args);
    va_end(args);
    return false;
}

SSL_CTX *client_conn_context(const char *ca_file)
{
    SSL_CTX *tls = SSL_CTX_new(TLS_client_method());
    if (!tls || SSL_CTX_set_min_proto_version(tls, TLS1_2_VERSION) != 1 ||
        (ca_file ? SSL_CTX_load_verify_locations(tls, ca_file, NULL)
                 : SSL_CTX_set_default_verify_paths(tls)) != 1) {
        SSL_CTX_free(tls);
        return NULL;
    }
    SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, NULL);
    return tls;
}

void client_conn_close(struct client_conn *c)
{
    SSL_free(STEAL(c->ssl));
    if (c->is_open)
        (void)close(c->fd);
    c->is_open = false;
}

bool client_conn_open(struct client_conn *c, const char *host, uint16_t port)
{
    struct dns_lookup_addresses found;
    const int rc = dns_lookup_host(c->dns_servers, host, &found);

    client_conn_close(c);
    if (rc < 0)
        return client_conn_fail(c, rc == ERR_TIMEOUT ? "no DNS server answers"
                                                     : "it has no address in DNS");
    c->deadline_ms = monoclock_ms() + CONN_TOTAL_MS;
    c->fd = -ETIMEDOUT;
    for (size_t i = 0; i < found.count && c->fd < 0 && monoclock_ms() < c->deadline_ms; i++)
        c->fd = reach_connect(found.texts[i], port, CONN_CONNECT_MS);
    c->is_open = c->fd >= 0;
    return c->is_open || client_conn_fail(c, "port %u: %s", port, strerror(-c->fd));
}

/* After a call that made no progress: waits until it may be repeated. events: without TLS. */
static bool conn_await_socket(struct client_conn *c, ssize_t result, short events)
{
    if (c->ssl) {
        const int why = SSL_get_error(c->ssl, (int)result);
        const long verdict = SSL_get_verify_result(c->ssl);
        const char *reason =
            why == SSL_ERROR_SSL ? ERR_reason_error_string(ERR_peek_error()) : NULL;
        ERR_clear_error();
        if (verdict != X509_V_OK)
            return client_conn_fail(c, "its certificate is refused: %s",
                                    X509_verify_cert_error_string(verdict));
        if (why != SSL_ERROR_WANT_READ && why != SSL_ERROR_WANT_WRITE)
            return client_conn_fail(c, "TLS: %s",
                                    reason ? reason : "the connection was closed");
        events = why == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT;
    } else if (result == 0 || errno != EAGAIN) {
        return client_conn_fail(c, "the connection was closed");
    }
    const uint64_t now_ms = monoclock_ms();
    struct pollfd wait = {.fd = c->fd, .events = events};
    return (now_ms < c->deadline_ms && poll(&wait, 1, (int)(c->deadline_ms - now_ms)) == 1) ||
           client_conn_fail(c, "timed out");
}

bool client_conn_start_tls(struct client_conn *c, const char *name)
{
    struct in6_addr literal;
    const bool is_address =
        inet_pton(strchr(name, ':') ? AF_INET6 : AF_INET, name, &literal) == 1;
    int result = 0;

    c->ssl = SSL_new(c->tls);
    if (!c->ssl || SSL_set_fd(c->ssl, c->fd) != 1 ||
        (is_address ? X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(c->ssl), name) != 1
                    : SSL_set1_host(c->ssl, name) != 1 ||
                          SSL_ctrl(c->ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME,
                                   TLSEXT_NAMETYPE_host_name, UNCONST(name)) != 1))
        return client_conn_fail(c, "TLS cannot be started");
    while ((result = SSL_connect(c->ssl)) != 1)
        if (!conn_await_socket(c, result, 0))
            return false;
    return true;
}

bool client_conn_send(struct client_conn *c, struct span bytes)
{
    while (bytes.size > 0) {
        const ssize_t size = c->ssl ? SSL_write(c->ssl, bytes.ptr, (int)bytes.size)
                                    : write(c->fd, bytes.ptr, bytes.size);
        if (size > 0)
            bytes = span_from(bytes, (size_t)size);
        else if (!conn_await_socket(c, size, POLLOUT))
            return false;
    }
    return true;
}

bool client_conn_receive(struct client_conn *c, struct strbuf *out)
{
    char bytes[CONN_READ_SIZE];
    while (monoclock_ms() < c->deadline_ms) {
        const ssize_t size =
            c->ssl ? SSL_read(c->ssl, bytes, sizeof(bytes)) : read(c->fd, bytes, sizeof(bytes));
        if (size > 0) {
            strbuf_add(out, span_of(bytes, (size_t)size));
            return true;
        }
        if (!conn_await_socket(c, size, POLLIN))
            return false;
    }
    return client_conn_fail(c, "timed out");
}

/* ---- HTTP -------------------------------------------------------------------------------- */

static bool conn_read_reply(struct client_conn *c, struct arena *arena,
                            struct client_conn_reply *ret_reply)
{
    CLEANUP(http1_reply_done) struct http1_reply r = {0};
    int rc = 0;

    while (rc == 0) {
        CLEANUP(strbuf_wipe) struct strbuf bytes = {0};
        if (!client_conn_receive(c, &bytes))
            return false;
        rc = http1_reply_feed(&r, strbuf_span(&bytes));
    }
    if (rc < 0)
        return client_conn_fail(c, rc == ERR_TOO_BIG ? "its reply has more than 4 MiB"
                                                     : "its reply is not HTTP");
    *ret_reply =
        (struct client_conn_reply){r.status, arena_text(arena, strbuf_span(&r.location)),
                                   arena_copy(arena, strbuf_span(&r.body))};
    return true;
}

bool client_conn_request(struct client_conn *c, const char *url, const char *headers,
                         const char *body, struct arena *arena,
                         struct client_conn_reply *ret_reply)
{
    CLEANUP(strbuf_wipe) struct strbuf request = {0};
    struct url_place place;

    if (!span_has_prefix(span_text(url), SPAN("https://")) ||
        !url_place_parse(span_text(url), 0, &place))
        return client_conn_fail(c, "\"%.200s\" is not an https URL", url);
    const char *host = arena_text(arena, place.host);
    strbuf_printf(&request, "%s %s%.*s HTTP/1.1\r\nHost: %.*s\r\n%s", body ? "POST" : "GET",
                  span_has_prefix(place.rest, SPAN("/")) ? "" : "/", SPAN_ARG(place.rest),
                  SPAN_ARG(place.authority), headers);
    if (body)
        strbuf_printf(&request, "Content-Length: %zu\r\n", strlen(body));
    strbuf_printf(&request, "\r\n%s", body ? body : "");
    const bool is_answered =
        client_conn_open(c, host, place.port) && client_conn_start_tls(c, host) &&
        client_conn_send(c, strbuf_span(&request)) && conn_read_reply(c, arena, ret_reply);
    client_conn_close(c);
    return is_answered;
}
