/* SPDX-License-Identifier: Apache-2.0 */
/* Code shared by both sides of HTTP/2: outgoing bodies, fields, limits and output. Private to
 * h2_session.c and h2_client.c. */
#pragma once

#include <nghttp2/nghttp2.h>
#include <stdbool.h>

#include "base/util/strbuf.h"
#include "proto/http/httpmsg.h"

enum {
    H2_TRANSFER_TRAILERS_MAX = 8,
    H2_TRANSFER_FETCH_MAX = 256 * 1024, /* bytes */
    H2_TRANSFER_RESETS_BURST = 200,     /* CVE-2023-44487: then 20 a second */
};

/* The body that we send on one stream. Ready when zeroed. */
struct h2_transfer {
    struct strbuf bytes;
    size_t sent; /* of bytes, those that nghttp2 has */
    nghttp2_nv trailers[H2_TRANSFER_TRAILERS_MAX];
    size_t trailer_count;
    bool is_ended;    /* nothing comes behind bytes */
    bool is_deferred; /* nghttp2 waits for more */
};

void h2_transfer_done(struct h2_transfer *t);

/* For a submit; t is borrowed until the stream closes. */
nghttp2_data_provider h2_transfer_provider(struct h2_transfer *t);

void h2_transfer_add(struct h2_transfer *t, struct span bytes);
void h2_transfer_end(struct h2_transfer *t, const struct httpmsg_field *trailers, size_t count);

/* Tells nghttp2 that there is more, if it waits. */
void h2_transfer_continue(struct h2_transfer *t, nghttp2_session *session, int32_t id);

static inline size_t h2_transfer_queued(const struct h2_transfer *t)
{
    return t->bytes.size - t->sent;
}

/* Borrows both; nghttp2 copies them when it is given the field. */
nghttp2_nv h2_transfer_field(struct span name, struct span value);

/* Limits against floods (SETTINGS, PING, CONTINUATION, resets). The caller deletes it. */
nghttp2_option *h2_transfer_option(void);

/* Adds output, H2_TRANSFER_FETCH_MAX and a frame at most. Returns 0 or ERR_PROTOCOL. */
int h2_transfer_fetch(nghttp2_session *session, struct strbuf *out);
