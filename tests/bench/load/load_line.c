/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_line.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/util/err.h"

enum { LINE_KEEP_SIZE = 65536 }; /* buffers beyond this are given back when empty */

void load_line_init(struct load_line *line, struct load_hub *hub)
{
    *line = (struct load_line){.fd = -1, .hub = hub};
    line->number = load_hub_add(hub, line);
}

static void line_trim(struct strbuf *b)
{
    if (b->capacity > LINE_KEEP_SIZE)
        strbuf_done(b);
    else
        strbuf_clear(b);
}

static void line_keep_ticket(struct load_line *line)
{
    if (!line->hub->has_tickets || !line->is_secured ||
        !SSL_SESSION_is_resumable(SSL_get_session(line->ssl)))
        return;
    SSL_SESSION_free(line->ticket);
    line->ticket = SSL_get1_session(line->ssl);
    /* Otherwise SSL_free() invalidates the session of a broken connection. */
    SSL_set_shutdown(line->ssl, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN);
}

void load_line_close(struct load_line *line)
{
    if (line->fd < 0)
        return;
    (void)close(line->fd);
    line_keep_ticket(line);
    SSL_free(line->ssl);
    strbuf_clear(&line->out);
    strbuf_clear(&line->wire);
    strbuf_clear(&line->rest);
    line->fd = -1;
    line->ssl = NULL;
    line->epoch++;
    line->scan = (struct load_scan){0};
    line->is_connected = line->is_secured = line->wants_out = line->is_paused = false;
}

void load_line_done(struct load_line *line)
{
    load_line_close(line);
    SSL_SESSION_free(line->ticket);
    strbuf_done(&line->out);
    strbuf_done(&line->wire);
    strbuf_done(&line->rest);
}

static void line_broken(struct load_line *line, int rc)
{
    ERR_clear_error();
    load_line_close(line);
    line->hub->events->closed(line, rc);
}

int load_line_connect(struct load_line *line, const char *address, uint32_t port)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    if (inet_pton(AF_INET, address, &to.sin_addr) != 1)
        return -EINVAL;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    const int on = 1;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    if (connect(fd, (struct sockaddr *)&to, sizeof(to)) != 0 && errno != EINPROGRESS) {
        const int rc = -errno;
        (void)close(fd);
        return rc;
    }
    strbuf_clear(&line->out); /* output queued while it was closed */
    line->fd = fd;
    line->wants_out = true;
    load_hub_watch(line->hub, line, true, true);
    return 0;
}

struct strbuf *load_line_out(struct load_line *line)
{
    load_hub_mark(line->hub, line);
    return &line->out;
}

void load_line_restart(struct load_line *line)
{
    line->scan = (struct load_scan){0};
}

/* ---- sending ---- */

static void line_want(struct load_line *line, bool wants_out)
{
    if (line->wants_out == wants_out)
        return;
    line->wants_out = wants_out;
    load_hub_watch(line->hub, line, false, wants_out);
}

/* Gives bytes to the kernel; what it does not take stays in wire. False: the line broke. */
static bool line_send(struct load_line *line, struct span bytes)
{
    const ssize_t sent = bytes.size ? send(line->fd, bytes.ptr, bytes.size, MSG_NOSIGNAL) : 0;
    if (sent < 0 && errno != EAGAIN && errno != EINTR) {
        line_broken(line, -errno);
        return false;
    }
    const size_t taken = sent > 0 ? (size_t)sent : 0;
    if (taken < bytes.size)
        strbuf_add(&line->wire, span_from(bytes, taken));
    line_want(line, line->wire.size > 0);
    return true;
}

/* What TLS has written. */
static bool line_send_scratch(struct load_line *line)
{
    struct strbuf *output = &line->hub->scratch->output;
    bool is_open = true;
    if (line->wire.size > 0)
        strbuf_add(&line->wire, strbuf_span(output));
    else if (output->size > 0)
        is_open = line_send(line, strbuf_span(output));
    scratch_bio_clear(line->hub->scratch);
    return is_open;
}

void load_line_flush(struct load_line *line)
{
    if (line->wire.size > 0 || line->out.size == 0 || !line->is_connected)
        return; /* goes on when the kernel takes more */
    if (!line->ssl) {
        (void)line_send(line, strbuf_span(&line->out));
        line_trim(&line->out);
        return;
    }
    if (!line->is_secured)
        return;
    size_t written = 0;
    if (SSL_write_ex(line->ssl, line->out.data, line->out.size, &written) != 1) {
        scratch_bio_clear(line->hub->scratch);
        line_broken(line, ERR_TLS);
        return;
    }
    line_trim(&line->out);
    (void)line_send_scratch(line);
}

static void line_writable(struct load_line *line)
{
    if (!line->is_connected) {
        int rc = 0;
        socklen_t size = sizeof(rc);
        (void)getsockopt(line->fd, SOL_SOCKET, SO_ERROR, &rc, &size);
        if (rc != 0) {
            line_broken(line, -rc);
            return;
        }
        line->is_connected = true;
        line_want(line, false);
        line->hub->events->connected(line);
        return;
    }
    struct strbuf wire = line->wire;
    line->wire = (struct strbuf){0};
    if (line_send(line, strbuf_span(&wire)) && line->wire.size == 0)
        load_hub_mark(line->hub, line);
    strbuf_done(&wire);
}

/* ---- reading ---- */

/* Cuts into stanzas; false: the line is no longer what it was. */
static bool line_cut(struct load_line *line, struct span bytes)
{
    const uint32_t epoch = line->epoch;
    const bool is_kept = line->rest.size > 0;
    if (is_kept) {
        strbuf_add(&line->rest, bytes);
        bytes = strbuf_span(&line->rest);
    }
    struct span found;
    size_t used = 0, total = 0;
    int kind;
    while ((kind = load_scan_next(&line->scan, bytes, &found, &used)) > 0) {
        bytes = span_from(bytes, used);
        total += used;
        line->hub->events->found(line, kind, found);
        if (line->epoch != epoch)
            return false;
    }
    if (kind < 0) {
        line_broken(line, kind);
        return false;
    }
    if (!is_kept)
        strbuf_add(&line->rest, bytes);
    else if (bytes.size == 0)
        line_trim(&line->rest);
    else
        strbuf_consume(&line->rest, total);
    return true;
}

/* Drives the handshake; false: there is nothing to read behind it, or the line is gone. */
static bool line_shake(struct load_line *line)
{
    const uint32_t epoch = line->epoch;
    const int rc = SSL_do_handshake(line->ssl);
    const bool is_failed = rc != 1 && SSL_get_error(line->ssl, rc) != SSL_ERROR_WANT_READ;
    if (!line_send_scratch(line))
        return false;
    if (is_failed) {
        ERR_print_errors_fp(stderr);
        line_broken(line, ERR_TLS);
        return false;
    }
    if (rc != 1)
        return false;
    line->is_secured = true;
    line->hub->resumed_count += SSL_session_reused(line->ssl) == 1;
    line->hub->group = SSL_group_to_name(line->ssl, (int)SSL_get_negotiated_group(line->ssl));
    line->hub->events->secured(line);
    return line->epoch == epoch;
}

void load_line_secure(struct load_line *line)
{
    line->ssl = load_hub_ssl(line->hub);
    if (line->ticket)
        (void)SSL_set_session(line->ssl, line->ticket);
    line->hub->scratch->input = SPAN_NONE;
    (void)line_shake(line);
}

static void line_decrypt(struct load_line *line)
{
    struct scratch_bio *s = line->hub->scratch;
    size_t size = 0;
    while (SSL_read_ex(line->ssl, s->plain, sizeof(s->plain), &size) == 1) {
        line->hub->record_count++;
        if (!line_cut(line, span_of(s->plain, size)))
            return;
    }
    const bool is_dry = SSL_get_error(line->ssl, 0) == SSL_ERROR_WANT_READ;
    if (!line_send_scratch(line))
        return;
    if (!is_dry)
        line_broken(line, ERR_CLOSED);
}

static void line_readable(struct load_line *line)
{
    struct scratch_bio *s = line->hub->scratch;
    const ssize_t size = recv(line->fd, s->wire, sizeof(s->wire), 0);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (size <= 0) {
        line_broken(line, size == 0 ? ERR_CLOSED : -errno);
        return;
    }
    const struct span bytes = span_of(s->wire, (size_t)size);
    if (!line->ssl) {
        (void)line_cut(line, bytes);
        return;
    }
    s->input = bytes;
    if (!line->is_secured && !line_shake(line))
        return;
    line_decrypt(line);
}

void load_line_ready(struct load_line *line, uint32_t events)
{
    const uint32_t epoch = line->epoch;
    if (!line->is_connected || (events & EPOLLOUT))
        line_writable(line);
    if (line->epoch == epoch && line->is_connected &&
        (events & (EPOLLIN | EPOLLERR | EPOLLHUP)))
        line_readable(line);
}
