/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the parts of SIP messages. Pure. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/sip/sip_msg.h"

struct sip_render_response {
    unsigned status;
    const char *reason; /* NULL: the standard phrase */
    struct span to_tag; /* added if the request has none */
    struct span source; /* the request's source address, for Via's received parameter */
    uint16_t source_port;
    bool has_record_route;
};

const char *sip_render_phrase(unsigned status);

/* Appends the status line and the fields that a response copies from its request (RFC 3261,
 * 8.2.6.2; RFC 3581; Session-ID: RFC 7989). The request may have a fault. */
void sip_render_response_head(struct strbuf *out, const struct sip_msg *request,
                              const struct sip_render_response *response);

/* Appends Content-Type if there is a body, Content-Length, the empty line and the body. */
void sip_render_body(struct strbuf *out, struct span content_type, struct span body);

/* The sender's UUID in Session-ID: 32 hexadecimal digits, or SPAN_NONE. */
struct span sip_render_session_of(const struct sip_msg *message);

/* Appends Session-ID for the peer's UUID. Ours is derived from it, so every node sends the
 * same one. Nothing is appended for SPAN_NONE. */
void sip_render_session(struct strbuf *out, struct span remote_uuid);
