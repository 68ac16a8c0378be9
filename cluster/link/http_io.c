/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/http_io.h"

#include "base/util/cleanup.h"
#include "proto/http/h2_client.h"
#include "proto/http/http_conn.h"

static int server_receive(void *machine, struct span bytes)
{
    return http_conn_receive(machine, bytes);
}

static int server_fetch(void *machine, struct strbuf *out)
{
    return http_conn_fetch(machine, out);
}

static bool server_is_done(const void *machine)
{
    return http_conn_is_done(machine);
}

const struct http_io_machine http_io_server = {
    .receive = server_receive, .fetch = server_fetch, .is_done = server_is_done};

static int client_receive(void *machine, struct span bytes)
{
    return h2_client_receive(machine, bytes);
}

static int client_fetch(void *machine, struct strbuf *out)
{
    return h2_client_fetch(machine, out);
}

static bool client_is_done(const void *machine)
{
    return h2_client_is_done(machine);
}

const struct http_io_machine http_io_client = {
    .receive = client_receive, .fetch = client_fetch, .is_done = client_is_done};

void http_io_flush(struct http_io *e)
{
    if (!e->machine || bytestream_is_closing(e->stream))
        return;
    CLEANUP(strbuf_done) struct strbuf out = {0};
    int rc = 0;
    while (rc == 0 && e->unsent < HTTP_IO_UNSENT_MAX) {
        strbuf_clear(&out);
        rc = e->type->fetch(e->machine, &out);
        if (out.size == 0)
            break;
        e->unsent += out.size;
        bytestream_write(e->stream, strbuf_span(&out));
    }
    if (rc < 0 || e->type->is_done(e->machine))
        bytestream_close(e->stream);
}

void http_io_received(struct http_io *e, struct span bytes)
{
    const int rc = e->type->receive(e->machine, bytes);
    http_io_flush(e);
    if (rc < 0)
        bytestream_close(e->stream);
}

void http_io_drained(struct http_io *e)
{
    e->unsent = 0;
    http_io_flush(e);
}
