/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/file_scan.h"

#include <stdlib.h>
#include <uv.h>

#include "base/event/loop.h"
#include "base/net/bytestream.h"
#include "base/net/dial.h"
#include "base/net/egress.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/transfer/file_store.h"

struct file_scan {
    uv_work_t work;
    struct file_scan_config config;
    struct icap icap;
    struct dial *dial;
    struct bytestream *stream;
    struct wheel_timer deadline;
    struct strbuf out, piece;
    uint64_t offset; /* of the next piece */
    bool is_reading;
    int read_rc;
};

/* Once there is a verdict, ends what is in progress, and then the scan. */
static void scan_finish(struct file_scan *s)
{
    if (s->icap.verdict == ICAP_PENDING)
        return;
    wheel_cancel(loop_wheel(s->config.loop), &s->deadline);
    dial_cancel(STEAL(s->dial));
    if (s->stream && !bytestream_is_closing(s->stream))
        bytestream_abort(s->stream);
    if (s->stream || s->is_reading)
        return;
    s->config.done(s->icap.verdict, s->icap.reason, s->config.arg);
    icap_done(&s->icap);
    strbuf_done(&s->out);
    strbuf_done(&s->piece);
    free(s);
}

static void scan_give_up(struct file_scan *s, const char *reason)
{
    icap_decide(&s->icap, ICAP_FAILED, span_text(reason));
    scan_finish(s);
}

static void scan_send(struct file_scan *s)
{
    bytestream_write(s->stream, strbuf_span(&s->out));
    strbuf_clear(&s->out);
}

static void scan_read(uv_work_t *work)
{
    struct file_scan *s = CONTAINER_OF(work, struct file_scan, work);
    const size_t size = MIN(s->config.draft->label.size - s->offset, FILE_SCAN_PIECE_SIZE);

    s->read_rc = file_store_read_draft(s->config.draft, s->offset,
                                       strbuf_reserve(&s->piece, size), size);
    s->piece.size = size;
}

static void scan_was_read(uv_work_t *work, int status)
{
    struct file_scan *s = CONTAINER_OF(work, struct file_scan, work);
    (void)status;

    s->is_reading = false;
    if (s->read_rc < 0 || s->icap.verdict != ICAP_PENDING) {
        scan_give_up(s, "the file cannot be read from the disk");
        return;
    }
    s->offset += s->piece.size;
    icap_write_body(&s->icap, strbuf_span(&s->piece), &s->out);
    strbuf_clear(&s->piece);
    scan_send(s);
}

static void scan_drained(void *arg)
{
    struct file_scan *s = arg;

    if (s->is_reading || !s->config.draft || s->offset == s->config.draft->label.size)
        return;
    s->is_reading = true;
    (void)uv_queue_work(loop_uv(s->config.loop), &s->work, scan_read, scan_was_read);
}

static void scan_received(struct span bytes, void *arg)
{
    struct file_scan *s = arg;

    (void)icap_read(&s->icap, bytes);
    scan_finish(s);
}

static void scan_closed(int rc, void *arg)
{
    struct file_scan *s = arg;
    (void)rc;

    s->stream = NULL;
    scan_give_up(s, "the connection has ended before the answer");
}

static void scan_connected(int result, void *arg)
{
    static const struct bytestream_events events = {
        .received = scan_received, .drained = scan_drained, .closed = scan_closed};
    struct file_scan *s = arg;

    s->dial = NULL;
    if (result >= 0)
        result = bytestream_open(s->config.loop, result, &events, s, &s->stream);
    if (result < 0)
        scan_give_up(s, result == ERR_TIMEOUT   ? "no connection in time"
                        : result > ERR_PROTOCOL ? uv_strerror(result)
                                                : err_name(result));
    else
        scan_send(s);
}

static void scan_timed_out(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    scan_give_up(arg, "no answer in time");
}

/* The deadline's timer reports the failure, so that the caller is not entered again. */
static void scan_give_up_later(struct file_scan *s, const char *reason)
{
    icap_decide(&s->icap, ICAP_FAILED, span_text(reason));
    loop_timer_after(s->config.loop, &s->deadline, 0);
}

struct file_scan *file_scan_start(const struct file_scan_config *config)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct file_scan *s = mem_zeroed(1, sizeof(*s));
    const uint64_t size = config->draft ? config->draft->label.size : 0;
    const char *refusal = egress_refusal(EGRESS_LOOKUP);
    struct url_place service;

    s->config = *config;
    s->deadline = (struct wheel_timer){.expired = scan_timed_out, .arg = s};
    if (refusal || !icap_parse_url(span_text(config->url), &service)) {
        scan_give_up_later(s, refusal ? refusal : "the URL is not valid");
        return s;
    }
    if (config->draft)
        icap_write_scan(&s->icap, &service, config->name, size, &s->out);
    else
        icap_write_options(&s->icap, &service, &s->out);
    const char *host = arena_text(&arena, service.host);
    if (dial_start(config->loop, &host, 1, service.port, (uint32_t)config->timeout_ms,
                   scan_connected, s, &s->dial) < 0) {
        scan_give_up_later(s, "the host is not valid");
        return s;
    }
    dial_set_exempt(s->dial);
    loop_timer_after(config->loop, &s->deadline, config->timeout_ms + size / FILE_SCAN_RATE);
    return s;
}

void file_scan_cancel(struct file_scan *s)
{
    scan_give_up_later(s, "cancelled");
}
