/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/h2_transfer.h"

#include <assert.h>
#include <stdlib.h>

#include "base/util/err.h"
#include "base/util/mem.h"

enum {
    CONTINUATIONS_MAX = 8,     /* CVE-2024-28182 */
    KEPT_SIZE_MAX = 64 * 1024, /* capacity that an empty buffer may keep */
};

void h2_transfer_done(struct h2_transfer *t)
{
    for (size_t i = 0; i < t->trailer_count; i++)
        free(t->trailers[i].name);
    strbuf_done(&t->bytes);
}

/* NO_COPY flags stay off: nghttp2 copies names and values. */
nghttp2_nv h2_transfer_field(struct span name, struct span value)
{
    return (nghttp2_nv){.name = UNCONST(name.ptr),
                        .value = UNCONST(value.ptr),
                        .namelen = name.size,
                        .valuelen = value.size};
}

static void transfer_took(struct h2_transfer *t, size_t size)
{
    t->sent += size;
    if (t->sent < t->bytes.size)
        return;
    t->sent = 0;
    if (t->bytes.capacity > KEPT_SIZE_MAX)
        strbuf_done(&t->bytes);
    else
        strbuf_clear(&t->bytes);
}

/* nghttp2 callback: supplies the next chunk of the body. */
static ssize_t transfer_read(nghttp2_session *session, int32_t id, uint8_t *buffer, size_t size,
                             uint32_t *flags, nghttp2_data_source *source, void *user)
{
    struct h2_transfer *t = source->ptr;
    (void)user;
    const struct span piece = span_first(span_from(strbuf_span(&t->bytes), t->sent), size);
    if (piece.size == 0 && !t->is_ended) {
        t->is_deferred = true;
        return NGHTTP2_ERR_DEFERRED;
    }
    if (piece.size > 0)
        memcpy(buffer, piece.ptr, piece.size);
    transfer_took(t, piece.size);
    if (!t->is_ended || t->bytes.size > 0)
        return (ssize_t)piece.size;

    *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (t->trailer_count > 0) {
        *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
        if (nghttp2_submit_trailer(session, id, t->trailers, t->trailer_count) != 0)
            return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    return (ssize_t)piece.size;
}

nghttp2_data_provider h2_transfer_provider(struct h2_transfer *t)
{
    return (nghttp2_data_provider){.source = {.ptr = t}, .read_callback = transfer_read};
}

void h2_transfer_add(struct h2_transfer *t, struct span bytes)
{
    if (t->sent > t->bytes.size / 2) { /* compact rarely, for amortized O(1) cost */
        strbuf_consume(&t->bytes, t->sent);
        t->sent = 0;
    }
    strbuf_add(&t->bytes, bytes);
}

void h2_transfer_end(struct h2_transfer *t, const struct http_msg_field *trailers, size_t count)
{
    assert(count <= H2_TRANSFER_TRAILERS_MAX);
    for (size_t i = 0; i < count; i++) {
        /* Copy name and value into one allocation: they must outlive the caller's strings. */
        char *copy = mem_zeroed(trailers[i].name.size + trailers[i].value.size + 1, 1);
        memcpy(copy, trailers[i].name.ptr, trailers[i].name.size);
        if (trailers[i].value.size)
            memcpy(copy + trailers[i].name.size, trailers[i].value.ptr, trailers[i].value.size);
        t->trailers[i] =
            h2_transfer_field(span_of(copy, trailers[i].name.size),
                              span_of(copy + trailers[i].name.size, trailers[i].value.size));
    }
    t->trailer_count = count;
    t->is_ended = true;
}

void h2_transfer_continue(struct h2_transfer *t, nghttp2_session *session, int32_t id)
{
    if (!t->is_deferred)
        return;
    t->is_deferred = false;
    (void)nghttp2_session_resume_data(session, id);
}

nghttp2_option *h2_transfer_option(void)
{
    nghttp2_option *option = NULL;
    if (nghttp2_option_new(&option) != 0)
        abort(); /* out of memory */
    nghttp2_option_set_stream_reset_rate_limit(option, H2_TRANSFER_RESETS_BURST, 20);
    nghttp2_option_set_max_continuations(option, CONTINUATIONS_MAX);
    nghttp2_option_set_max_settings(option, 32);
    nghttp2_option_set_max_outbound_ack(option, 256);
    /* Closed streams need not be retained for the priority tree. */
    nghttp2_option_set_no_closed_streams(option, 1);
    return option;
}

int h2_transfer_fetch(nghttp2_session *session, struct strbuf *out)
{
    for (size_t added = 0; added < H2_TRANSFER_FETCH_MAX;) {
        const uint8_t *bytes = NULL;
        const ssize_t size = nghttp2_session_mem_send(session, &bytes);
        if (size <= 0)
            return size < 0 ? ERR_PROTOCOL : 0;
        strbuf_add(out, span_of(bytes, (size_t)size));
        added += (size_t)size;
    }
    return 0;
}
