/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/diagnosis/client_conn.h"

#include <errno.h>
#include <openssl/err.h>
#include <poll.h>
#include <stdarg.h>
#include <unistd.h>

#include "base/net/blocking_client.h"
#include "base/net/dns_lookup.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/http/http_options.h"
#include "proto/http/url_place.h"

enum {
    CONN_TOTAL_MS = 10000,
    CONN_CONNECT_MS = 3000,
    CONN_READ_SIZE = 16384,
    CONN_BODY_MAX = 4 << 20
};

bool client_conn_fail(struct client_conn *c, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(c->error, sizeof(c->error), format, args);
    va_end(args);
    return false;
}

void client_conn_close(struct client_conn *c)
{
    SSL_free(STEAL(c->ssl));
    if (c->is_open)
        (void)close(c->fd);
    c->is_open = false;
}

static bool conn_look_up(struct client_conn *c, const char *host,
                         struct dns_lookup_addresses *ret_found)
{
    const int rc = dns_lookup_host(c->dns_servers, host, ret_found);
    return rc >= 0 || client_conn_fail(c, rc == ERR_TIMEOUT ? "no DNS server answers"
                                                            : "it has no address in DNS");
}

bool client_conn_open(struct client_conn *c, const char *host, uint16_t port)
{
    struct dns_lookup_addresses found;

    client_conn_close(c);
    if (!conn_look_up(c, host, &found))
        return false;
    c->deadline_ms = monoclock_ms() + CONN_TOTAL_MS;
    c->fd = -ETIMEDOUT;
    for (size_t i = 0; i < found.count && c->fd < 0 && monoclock_ms() < c->deadline_ms; i++)
        c->fd = blocking_client_connect(&(struct blocking_client_target){
            .host = found.texts[i], .port = port, .wait_ms = CONN_CONNECT_MS});
    c->is_open = c->fd >= 0;
    return c->is_open || client_conn_fail(c, "port %u: %s", port, strerror(-c->fd));
}

/* rc: from a wait of blocking_client.h. */
static bool conn_check(struct client_conn *c, int rc)
{
    if (rc != ERR_TLS)
        return rc == 0 || client_conn_fail(c, "timed out");
    const long verdict = SSL_get_verify_result(c->ssl);
    const char *reason = ERR_reason_error_string(ERR_peek_error());
    ERR_clear_error();
    if (verdict != X509_V_OK)
        return client_conn_fail(c, "its certificate is refused: %s",
                                X509_verify_cert_error_string(verdict));
    return client_conn_fail(c, "TLS: %s", reason ? reason : "the connection was closed");
}

/* After a call that made no progress: waits until it may be repeated. events: without TLS. */
static bool conn_await_socket(struct client_conn *c, ssize_t result, short events)
{
    if (c->ssl)
        return conn_check(c, blocking_client_await_tls(c->ssl, (int)result, c->deadline_ms));
    if (result == 0 || errno != EAGAIN)
        return client_conn_fail(c, "the connection was closed");
    return conn_check(c, blocking_client_await(c->fd, events, c->deadline_ms));
}

bool client_conn_start_tls(struct client_conn *c, const char *name)
{
    c->ssl = blocking_client_tls(c->tls, name);
    return conn_check(c, blocking_client_handshake(c->ssl, c->fd, c->deadline_ms));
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

struct conn_transfer {
    CURL *easy;
    struct curl_slist *addresses, *headers;
    struct strbuf body;
    char error[CURL_ERROR_SIZE];
};

static void conn_transfer_done(struct conn_transfer *t)
{
    curl_easy_cleanup(t->easy);
    curl_slist_free_all(t->addresses);
    curl_slist_free_all(t->headers);
    strbuf_wipe(&t->body);
}

static size_t conn_take_body(char *bytes, size_t one, size_t size, void *arg)
{
    struct strbuf *body = arg;

    (void)one;
    if (body->size + size > CONN_BODY_MAX)
        return 0;
    strbuf_add(body, span_of(bytes, size));
    return size;
}

/* libcurl cannot ask the DNS server of --dns-server, so it is given the addresses. */
static void conn_set_addresses(struct conn_transfer *t, const char *host, uint16_t port,
                               const struct dns_lookup_addresses *found)
{
    CLEANUP(strbuf_done) struct strbuf entry = {0};

    (void)curl_easy_setopt(t->easy, CURLOPT_CONNECTTIMEOUT_MS,
                           (long)found->count * CONN_CONNECT_MS);
    if (strchr(host, ':')) /* an IPv6 literal */
        return;
    strbuf_printf(&entry, "%s:%u", host, port);
    for (size_t i = 0; i < found->count; i++)
        strbuf_printf(&entry, strchr(found->texts[i], ':') ? "%c[%s]" : "%c%s", i ? ',' : ':',
                      found->texts[i]);
    t->addresses = curl_slist_append(NULL, entry.data);
    (void)curl_easy_setopt(t->easy, CURLOPT_RESOLVE, t->addresses);
}

/* Names the step at which a transfer has failed. */
static bool conn_fail_transfer(struct client_conn *c, const struct conn_transfer *t,
                               CURLcode code, uint16_t port)
{
    const char *cause = t->error[0] ? t->error : curl_easy_strerror(code);
    long error = 0;
    curl_off_t connected_us = 0;

    (void)curl_easy_getinfo(t->easy, CURLINFO_OS_ERRNO, &error);
    (void)curl_easy_getinfo(t->easy, CURLINFO_CONNECT_TIME_T, &connected_us);
    if (code == CURLE_COULDNT_CONNECT)
        return client_conn_fail(c, "port %u: %s", port, error ? strerror((int)error) : cause);
    if (code == CURLE_OPERATION_TIMEDOUT && connected_us == 0)
        return client_conn_fail(c, "port %u: %s", port, strerror(ETIMEDOUT));
    if (code == CURLE_OPERATION_TIMEDOUT)
        return client_conn_fail(c, "timed out");
    if (code == CURLE_PEER_FAILED_VERIFICATION)
        return client_conn_fail(c, "its certificate is refused: %s", cause);
    if (code == CURLE_SSL_CONNECT_ERROR)
        return client_conn_fail(c, "TLS: %s", cause);
    if (code == CURLE_WRITE_ERROR)
        return client_conn_fail(c, "its reply has more than 4 MiB");
    if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY)
        return client_conn_fail(c, "its reply is not HTTP");
    return client_conn_fail(c, "HTTP: %s", cause);
}

static struct client_conn_reply conn_reply_of(const struct conn_transfer *t,
                                              struct arena *arena)
{
    struct curl_header *location = NULL;
    long status = 0;
    const bool has_location =
        curl_easy_header(t->easy, "Location", 0, CURLH_HEADER, -1, &location) == CURLHE_OK;

    (void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
    return (struct client_conn_reply){
        .status = (unsigned)status,
        .location = has_location ? arena_text(arena, span_text(location->value)) : "",
        .body = arena_copy(arena, strbuf_span(&t->body))};
}

bool client_conn_request(struct client_conn *c, const char *url, const char *header,
                         const char *body, struct arena *arena,
                         struct client_conn_reply *ret_reply)
{
    struct dns_lookup_addresses found;
    struct url_place place;

    if (!span_has_prefix(span_text(url), SPAN("https://")) ||
        !url_place_parse(span_text(url), 0, &place))
        return client_conn_fail(c, "\"%.200s\" is not an https URL", url);
    const char *host = arena_text(arena, place.host);
    if (!conn_look_up(c, host, &found))
        return false;
    CLEANUP(conn_transfer_done) struct conn_transfer t = {.easy = curl_easy_init()};
    if (!t.easy)
        return client_conn_fail(c, "libcurl cannot be started");
    t.headers = header ? curl_slist_append(NULL, header) : NULL;
    http_options_set_policy(t.easy, &(struct http_client_request){.ca_file = c->ca_file,
                                                                  .timeout_ms = CONN_TOTAL_MS});
    http_options_set_proxy(t.easy, NULL);
    conn_set_addresses(&t, host, place.port, &found);
    (void)curl_easy_setopt(t.easy, CURLOPT_URL, url);
    (void)curl_easy_setopt(t.easy, CURLOPT_HTTPHEADER, t.headers);
    if (body)
        (void)curl_easy_setopt(t.easy, CURLOPT_POSTFIELDS, body);
    (void)curl_easy_setopt(t.easy, CURLOPT_WRITEFUNCTION, conn_take_body);
    (void)curl_easy_setopt(t.easy, CURLOPT_WRITEDATA, &t.body);
    (void)curl_easy_setopt(t.easy, CURLOPT_ERRORBUFFER, t.error);
    const CURLcode code = curl_easy_perform(t.easy);
    if (code != CURLE_OK)
        return conn_fail_transfer(c, &t, code, place.port);
    *ret_reply = conn_reply_of(&t, arena);
    return true;
}
