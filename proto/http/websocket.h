/* SPDX-License-Identifier: Apache-2.0 */
/* Server side of one WebSocket connection (RFC 6455). websocket_feed() takes bytes and
 * websocket_next() returns one complete message at a time, so a caller that stops calling
 * applies backpressure. No extensions are negotiated, so there is no compression.
 *
 * Refused, with a close code: unmasked frames, reserved bits and opcodes, non-minimal lengths,
 * fragments out of order, fragmented control frames, a message over message_max (before its
 * bytes are read), binary data unless accepts_binary is set, and text that is not UTF-8.
 *
 * Plain data; zero it and set message_max. An idle one holds no memory. Pure and
 * single-threaded. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "proto/http/http_msg.h"

enum { WEBSOCKET_CONTROL_MAX = 125 }; /* bytes in a ping, pong or close */

enum websocket_code { /* RFC 6455, 7.4.1 */
                      WEBSOCKET_NORMAL = 1000,
                      WEBSOCKET_GOING_AWAY = 1001,
                      WEBSOCKET_PROTOCOL_ERROR = 1002,
                      WEBSOCKET_UNSUPPORTED = 1003,
                      WEBSOCKET_BAD_DATA = 1007,
                      WEBSOCKET_TOO_BIG = 1009,
};

enum websocket_kind {
    WEBSOCKET_TEXT, /* payload: a whole message, valid UTF-8 */
    WEBSOCKET_PING, /* payload: for websocket_pong() */
    WEBSOCKET_PONG,
    WEBSOCKET_CLOSE,  /* the peer has closed; nothing follows */
    WEBSOCKET_FAILED, /* code and why; nothing follows */
    WEBSOCKET_BINARY, /* payload: a whole message */
};

struct websocket_event {
    enum websocket_kind kind;
    struct span payload; /* borrowed until the next call */
    enum websocket_code code;
    const char *why; /* constant text */
};

struct websocket {
    size_t message_max;    /* bytes of a message; may change at any time */
    struct strbuf input;   /* received frames */
    size_t taken;          /* bytes of input already parsed */
    struct strbuf message; /* its fragments so far */
    uint64_t left;         /* payload bytes left in the current frame */
    uint8_t mask[4];
    size_t mask_at;
    bool accepts_binary, is_binary;
    bool is_in_piece, is_last_piece;
    bool is_in_message; /* another fragment follows */
    bool is_message_out;
    bool is_over;
    char control[WEBSOCKET_CONTROL_MAX];
};

void websocket_done(struct websocket *w);

/* Takes a copy of the bytes. */
void websocket_feed(struct websocket *w, struct span bytes);

/* Returns 1 and the next event, or 0 if more bytes are needed. */
int websocket_next(struct websocket *w, struct websocket_event *ret_event);

/* Frames to send. */
void websocket_text(struct strbuf *out, struct span message);
void websocket_binary(struct strbuf *out, struct span message);
void websocket_pong(struct strbuf *out, struct span payload);
void websocket_close(struct strbuf *out, enum websocket_code code);

/* Validates an opening handshake for a subprotocol (RFC 6455, 4.2.1). Returns 0 and the value
 * for Sec-WebSocket-Accept, or an HTTP error status. */
int websocket_handshake(const struct http_msg *request, const char *protocol,
                        struct strbuf *ret_accept);
