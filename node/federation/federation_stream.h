/* SPDX-License-Identifier: Apache-2.0 */
/* One server-to-server XML stream over one TCP connection, in either direction: parsing,
 * restarts, rate limit, deadline and closing.
 *
 * Threads: the service's worker. */
#pragma once

#include "base/event/wheel.h"
#include "base/sys/token_bucket.h"
#include "node/federation/federation_context.h"
#include "node/im/schedule/scheduler.h"
#include "proto/xmpp/stream/server_stream.h"

enum { FEDERATION_STREAM_NEGOTIATION_MS = 30000 };

struct federation_stream;

struct federation_stream_events {
    void (*opened)(struct federation_stream *s, const struct server_stream_element *header);
    void (*element)(struct federation_stream *s, const struct server_stream_element *e,
                    const struct xml_reader_event *event);
    /* All input so far has been handled. May be NULL. */
    void (*idle)(struct federation_stream *s);
    /* The other side has ended the stream; the connection is still open. May be NULL. */
    void (*ending)(struct federation_stream *s);
    /* Called exactly once, asynchronously. Call federation_stream_done() then. */
    void (*closed)(struct federation_stream *s);
};

/* Embed it in the struct of the stream's owner. */
struct federation_stream {
    struct federation_context *context;
    const struct federation_stream_events *events;
    struct bytestream *socket; /* NULL while there is none */
    struct xml_reader *reader;
    struct wheel_timer deadline, throttle;
    struct token_bucket bucket;
    struct scheduler_task task; /* after presence, parsing waits for the scheduler */
    struct strbuf why;          /* the first reason for its end; empty for an orderly one */
    bool has_sent_header, is_restarting, is_held;
};

/* Takes ownership of fd and starts the negotiation's deadline. On an error no event follows. */
int federation_stream_open(struct federation_stream *s, struct federation_context *context,
                           const struct federation_stream_events *events, int fd);
void federation_stream_done(struct federation_stream *s);

bool federation_stream_is_open(const struct federation_stream *s);
bool federation_stream_is_secure(const struct federation_stream *s);

void federation_stream_write(struct federation_stream *s, struct span bytes);
void federation_stream_send_header(struct federation_stream *s,
                                   const struct server_stream_element *header);
void federation_stream_send_dialback(struct federation_stream *s,
                                     const struct server_stream_element *e);

/* Call from the element event: a new stream follows, and input received so far is dropped. */
void federation_stream_restart(struct federation_stream *s);

/* Cancels the deadline and raises the size limit to that of stanzas. */
void federation_stream_established(struct federation_stream *s);

/* Stops or resumes reading. */
void federation_stream_hold(struct federation_stream *s, bool is_held);

/* End the stream gracefully, or with a stream error. text: for the other side and for `why`. */
void federation_stream_close(struct federation_stream *s);
void federation_stream_fail(struct federation_stream *s, enum stream_error_condition condition,
                            const char *text);
