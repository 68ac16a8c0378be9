/* SPDX-License-Identifier: Apache-2.0 */
/* The WebSocket transport of SIP (RFC 7118): the opening handshake on any path, and then one
 * SIP message in each WebSocket message. Any origin is allowed, because a client authenticates
 * its requests and has no cookie. No I/O. */
#pragma once

#include "base/util/strbuf.h"

struct sip_websocket;

enum sip_websocket_event {
    SIP_WEBSOCKET_MORE, /* the input is used up */
    SIP_WEBSOCKET_MESSAGE,
    SIP_WEBSOCKET_END, /* send the output and close */
};

struct sip_websocket *sip_websocket_new(void);
void sip_websocket_free(struct sip_websocket *w); /* accepts NULL */

/* Consumes *input and returns the next event; call it until that is not a message. Appends
 * bytes for the client to `out`. The message is valid until the next call. */
enum sip_websocket_event sip_websocket_feed(struct sip_websocket *w, struct span *input,
                                            struct strbuf *out, struct span *ret_message);

/* Whether part of a message has arrived. */
bool sip_websocket_is_inside(const struct sip_websocket *w);

/* Appends the frame for a SIP message. */
void sip_websocket_frame(struct strbuf *out, struct span message);
