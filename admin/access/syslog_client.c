/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/syslog_client.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <poll.h>

#include "base/net/blocking_client.h"
#include "base/net/tls_context.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/utc_time.h"
#include "proto/rpc/rpc_json.h"

enum { SYSLOG_WARNING = 4, SYSLOG_NOTICE = 5, SYSLOG_SEVERITIES = 8 };
enum { SYSLOG_PAUSE_MS = 200 }; /* between the records and the close_notify */

void syslog_client_frame(const Admin__AuditRecord *record, unsigned facility,
                         struct strbuf *out)
{
    static const char *const unused[] = {"uuid", "version", "notice"};
    CLEANUP(strbuf_done) struct strbuf message = {0};
    const unsigned severity = strcmp(record->code, "OK") == 0 ? SYSLOG_NOTICE : SYSLOG_WARNING;
    char stamp[UTC_TIME_SIZE];
    json_t *document = rpc_json_of(&record->base);

    for (size_t i = 0; i < COUNT_OF(unused); i++)
        (void)json_object_del(document, unused[i]);
    CLEANUP(mem_release) char *json = json_dumps(document, JSON_COMPACT | JSON_ENSURE_ASCII);
    json_decref(document);
    strbuf_printf(&message, "<%u>1 %s %s presenced - audit - %s",
                  facility * SYSLOG_SEVERITIES + severity,
                  utc_time_format(record->time_us, UTC_TIME_RFC3339_US, stamp),
                  record->node[0] ? record->node : "-", json ? json : "{}");
    strbuf_printf(out, "%zu %s", message.size, message.data);
}

static struct span client_pem(const char *text)
{
    return text[0] ? span_text(text) : SPAN_NONE;
}

SSL *syslog_client_new(const Admin__AuditSyslog *config, struct strbuf *why)
{
    const struct tls_pem pem = {.cert = client_pem(config->client_certificate),
                                .key = span_text(config->client_key),
                                .ca = client_pem(config->ca_certificate)};
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    SSL *ssl = NULL;

    if (!ctx)
        abort(); /* out of memory */
    (void)SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION);
    /* Many servers close the socket without a close_notify of their own. */
    (void)SSL_CTX_set_options(ctx, SSL_OP_IGNORE_UNEXPECTED_EOF);
    if (!config->ca_certificate[0])
        (void)SSL_CTX_set_default_verify_paths(ctx);
    if (tls_pem_load(&pem, true, ctx, why) == 0)
        ssl = blocking_client_tls(ctx, config->host);
    SSL_CTX_free(ctx);
    ERR_clear_error();
    return ssl;
}

static bool client_fail(const SSL *ssl, const char *step, struct strbuf *why)
{
    const int error = errno;
    const long verdict = SSL_get_verify_result(ssl);

    strbuf_printf(why, "%s: ", step);
    if (verdict != X509_V_OK)
        strbuf_printf(why, "the server's certificate is refused: %s",
                      X509_verify_cert_error_string(verdict));
    else if (ERR_peek_error())
        tls_context_errors(why);
    else
        strbuf_add_text(why, error ? strerror(error) : "the server closed the connection");
    ERR_clear_error();
    return false;
}

bool syslog_client_send(SSL *ssl, int fd, struct span frames, struct strbuf *why)
{
    char ignored[256];
    size_t written = 0;
    int rc = 0;

    ERR_clear_error();
    errno = 0;
    if (fcntl(fd, F_SETFL, 0) < 0 || blocking_client_handshake(ssl, fd, UINT64_MAX) < 0)
        return client_fail(ssl, "TLS handshake", why);
    if (SSL_write_ex(ssl, frames.ptr, frames.size, &written) != 1)
        return client_fail(ssl, "sending", why);
    if (poll(&(struct pollfd){.fd = fd, .events = POLLRDHUP}, 1, SYSLOG_PAUSE_MS) > 0) {
        (void)SSL_read(ssl, ignored, sizeof(ignored)); /* its alert has the reason */
        return client_fail(ssl, "sending", why);
    }
    if (SSL_shutdown(ssl) < 0)
        return client_fail(ssl, "closing", why);
    do
        rc = SSL_read(ssl, ignored, sizeof(ignored));
    while (rc > 0);
    /* A fatal alert also reads as a closure, but leaves an error. */
    return (SSL_get_error(ssl, rc) == SSL_ERROR_ZERO_RETURN && !ERR_peek_error()) ||
           client_fail(ssl, "closing", why);
}
