/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/rpc_conn.h"

#include "base/util/mem.h"
#include "proto/http/http_conn.h"

/* ---- HTTP events ------------------------------------------------------------------------ */

static void rpc_conn_on_request(struct http_exchange *x, void *arg)
{
    struct rpc_conn *c = arg;
    rpc_call_begin(c->list->host, &c->caller, x);
}

static bool rpc_conn_on_head(struct http_exchange *x, void *arg)
{
    struct rpc_conn *c = arg;
    return rpc_call_open(c->list->host, &c->caller, x);
}

static void rpc_conn_on_body(struct http_exchange *x, struct span bytes, void *arg)
{
    (void)arg;
    rpc_call_received(x, bytes);
}

static void rpc_conn_on_cancel(struct http_exchange *x, void *arg)
{
    (void)arg;
    rpc_call_cancelled(x);
}

static void rpc_conn_on_output(void *arg)
{
    struct rpc_conn *c = arg;
    http_io_flush(&c->io);
}

/* ---- Stream events ---------------------------------------------------------------------- */

static void rpc_conn_opened(void *arg)
{
    struct rpc_conn *c = arg;
    const struct http_msg_events events = {.requested = rpc_conn_on_request,
                                           .opened = rpc_conn_on_head,
                                           .received = rpc_conn_on_body,
                                           .cancelled = rpc_conn_on_cancel,
                                           .wrote = rpc_conn_on_output,
                                           .arg = c};
    const size_t body_max = c->list->type->identify(c);

    c->io.type = &http_io_server;
    c->io.machine = http_conn_new(body_max, SPAN("h2"), &events);
    http_io_flush(&c->io);
}

static void rpc_conn_received(struct span bytes, void *arg)
{
    struct rpc_conn *c = arg;
    c->list->type->received(c);
    http_io_received(&c->io, bytes);
}

static void rpc_conn_drained(void *arg)
{
    struct rpc_conn *c = arg;
    http_io_drained(&c->io);
}

static void rpc_conn_closed(int rc, void *arg)
{
    struct rpc_conn *c = arg;

    wheel_cancel(loop_wheel(c->list->loop), &c->deadline);
    http_conn_free(c->io.machine);
    LIST_REMOVE(c, entry);
    c->list->type->closed(c, rc);
    free(c->caller.line);
}

static void rpc_conn_expired(struct wheel_timer *timer, void *arg)
{
    struct rpc_conn *c = arg;
    (void)timer;
    c->list->type->expired(c);
}

/* ---- For the server --------------------------------------------------------------------- */

int rpc_conn_accept(struct rpc_conn_list *list, int fd, uint64_t timeout_ms,
                    struct rpc_conn **ret_conn)
{
    static const struct bytestream_events events = {.opened = rpc_conn_opened,
                                                    .received = rpc_conn_received,
                                                    .drained = rpc_conn_drained,
                                                    .closed = rpc_conn_closed};
    char *outer = mem_zeroed(1, list->type->size);
    struct rpc_conn *c = (void *)(outer + list->type->offset);
    const int rc = bytestream_open(list->loop, fd, &events, c, &c->io.stream);

    if (rc < 0) {
        free(outer);
        return rc;
    }
    c->list = list;
    c->caller.line = outer;
    LIST_INSERT_HEAD(&list->open, c, entry);
    c->deadline = (struct wheel_timer){.expired = rpc_conn_expired, .arg = c};
    rpc_conn_set_deadline(c, timeout_ms);
    *ret_conn = c;
    return 0;
}

bool rpc_conn_start_tls(struct rpc_conn *c, struct tls_context *tls)
{
    if (tls && bytestream_start_tls(c->io.stream, tls) >= 0)
        return true;
    rpc_conn_abort(c);
    return false;
}

void rpc_conn_set_deadline(struct rpc_conn *c, uint64_t timeout_ms)
{
    struct loop *loop = c->list->loop;
    loop_timer_after(loop, &c->deadline, timeout_ms);
}

void rpc_conn_limit(const struct rpc_conn *c, size_t max,
                    bool (*counts)(const struct rpc_conn *other, const struct rpc_conn *c))
{
    size_t count = 0;

    LIST_EACH (other, &c->list->open, entry)
        if (counts(other, c) && !rpc_conn_is_closing(other) && ++count > max)
            rpc_conn_abort(other);
}

void rpc_conn_abort(struct rpc_conn *c)
{
    bytestream_abort(c->io.stream);
}

void rpc_conn_abort_all(const struct rpc_conn_list *list)
{
    LIST_EACH (c, &list->open, entry)
        rpc_conn_abort(c);
}

bool rpc_conn_is_closing(const struct rpc_conn *c)
{
    return bytestream_is_closing(c->io.stream);
}
