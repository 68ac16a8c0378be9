/* SPDX-License-Identifier: Apache-2.0 */
/* Code shared by both sides of HTTP/2: outgoing bodies, fields, limits and output. Private to
 * h2_session.c and h2_client.c. */
#pragma once

#include <nghttp2/nghttp2.h>

#include "base/util/strbuf.h"
#include "proto/http/http_msg.h"

enum {
    H2_TRANSFER_TRAILERS_MAX = 8,
    H2_TRANSFER_FETCH_MAX = 256 * 1024, /* bytes */
    H2_TRANSFER_RESETS_BURST = 200,     /* CVE-2023-44487: then 20 a second */
};

/* The outgoing body of one stream. Initialize to zero. */
struct h2_transfer {
    struct strbuf bytes;
    size_t sent; /* how much of `bytes` nghttp2 has taken */
    nghttp2_nv trailers[H2_TRANSFER_TRAILERS_MAX];
    size_t trailer_count;
    bool is_ended;    /* no data follows `bytes` */
    bool is_deferred; /* nghttp2 is waiting for more data */
};

void h2_transfer_done(struct h2_transfer *t);

/* The data provider for nghttp2_submit_*(); t is borrowed until the stream closes. */
nghttp2_data_provider h2_transfer_provider(struct h2_transfer *t);

void h2_transfer_add(struct h2_transfer *t, struct span bytes);
void h2_transfer_end(struct h2_transfer *t, const struct http_msg_field *trailers,
                     size_t count);

/* Resumes the stream if nghttp2 is waiting for data. */
void h2_transfer_continue(struct h2_transfer *t, nghttp2_session *session, int32_t id);

static inline size_t h2_transfer_queued(const struct h2_transfer *t)
{
    return t->bytes.size - t->sent;
}

/* Borrows both; nghttp2 copies them when it is given the field. */
nghttp2_nv h2_transfer_field(struct span name, struct span value);

/* Limits against floods (SETTINGS, PING, CONTINUATION, resets). The caller deletes it. */
nghttp2_option *h2_transfer_option(void);

/* Appends at most H2_TRANSFER_FETCH_MAX plus one frame of output. Returns 0 or ERR_PROTOCOL. */
int h2_transfer_fetch(nghttp2_session *session, struct strbuf *out);
