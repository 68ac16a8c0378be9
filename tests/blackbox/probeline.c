/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/blackbox/probeline.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/event/loop.h"

enum { ANSWER_MAX = 1 << 20 };

static void probeline_wrote(void *arg)
{
    struct probeline *p = arg;
    http_io_flush(&p->endpoint);
}

static void probeline_received(struct span bytes, void *arg)
{
    struct probeline *p = arg;
    http_io_received(&p->endpoint, bytes);
}

static void probeline_drained(void *arg)
{
    struct probeline *p = arg;
    http_io_drained(&p->endpoint);
}

static void probeline_try_later(struct probeline *p)
{
    if (!p->is_closing)
        loop_timer_after(p->loop, &p->again, PROBELINE_AGAIN_MS);
}

static void probeline_closed(int rc, void *arg)
{
    struct probeline *p = arg;
    struct h2_client *http = p->http;
    (void)rc;
    p->http = NULL; /* calls that end now may want to begin others */
    h2_client_free(http);
    p->endpoint = (struct http_io){0};
    probeline_try_later(p);
}

static const struct bytestream_events probeline_events = {
    .received = probeline_received,
    .drained = probeline_drained,
    .closed = probeline_closed,
};

/* Returns a socket, or -1. */
static int probeline_connect(const char *path)
{
    struct sockaddr_un where = {.sun_family = AF_UNIX};
    (void)snprintf(where.sun_path, sizeof(where.sun_path), "%s", path);
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && connect(fd, (struct sockaddr *)&where, sizeof(where)) == 0)
        return fd;
    if (fd >= 0)
        (void)close(fd);
    return -1;
}

static void probeline_dial(struct wheel_timer *timer, void *arg)
{
    struct probeline *p = arg;
    const struct h2_client_events events = {.wrote = probeline_wrote, .arg = p};
    const int fd = probeline_connect(p->path);
    (void)timer;
    if (fd < 0 || bytestream_open(p->loop, fd, &probeline_events, p, &p->endpoint.stream) < 0) {
        p->endpoint.stream = NULL;
        probeline_try_later(p);
        return;
    }
    p->http = h2_client_new(&events);
    p->endpoint.type = &http_io_client;
    p->endpoint.machine = p->http;
    http_io_flush(&p->endpoint);
}

void probeline_open(struct probeline *p, struct loop *loop, const char *path)
{
    *p = (struct probeline){.loop = loop, .path = path};
    p->again = (struct wheel_timer){.expired = probeline_dial, .arg = p};
    probeline_dial(&p->again, p);
}

struct rpc_client *probeline_call(struct probeline *p, const char *method, uint32_t timeout_ms,
                                  const ProtobufCMessage *request,
                                  const struct rpc_client_events *events, void *arg)
{
    char path[64];
    (void)snprintf(path, sizeof(path), "/presenced.admin.v1.ProbeService/%s", method);
    const struct rpc_client_config config = {.path = path,
                                             .authority = "localhost",
                                             .agent = "prober",
                                             .timeout_ms = timeout_ms,
                                             .message_max = ANSWER_MAX,
                                             .events = events,
                                             .arg = arg};
    struct rpc_client *call =
        p->http && !p->is_closing ? rpc_client_begin(p->http, &config) : NULL;
    if (!call)
        return NULL;
    rpc_client_send(call, request);
    rpc_client_finish(call);
    return call;
}

void probeline_close(struct probeline *p)
{
    p->is_closing = true;
    wheel_cancel(loop_wheel(p->loop), &p->again);
    if (p->endpoint.stream)
        bytestream_abort(p->endpoint.stream);
}
