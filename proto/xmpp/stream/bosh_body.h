/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and writes the BOSH <body/> (XEP-0124, XEP-0206). Pure. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "proto/xml/xml_node.h"

struct bosh_body { /* a request; all data is in its arena */
    struct arena arena;
    struct span sid; /* SPAN_NONE: a new session */
    uint64_t rid;
    struct span to, from, lang; /* for the stream header, or SPAN_NONE */
    uint32_t wait_s, hold;      /* as requested; UINT32_MAX: absent */
    bool is_restart;            /* stream restart */
    bool is_terminate;
    struct xml_node *node; /* its children are the stream's elements */
};

/* element_max: bytes. Returns 0 and a body to release with bosh_body_done(); ERR_TOO_BIG; or
 * ERR_PROTOCOL for an invalid body or restricted XML (RFC 6120, 11.1). */
int bosh_body_parse(struct span text, size_t element_max, struct bosh_body *ret_body);
void bosh_body_done(struct bosh_body *b);

/* Appends the request's content as TCP stream data. domain: the session's, for a header without
 * `to`. */
void bosh_body_stream(const struct bosh_body *b, struct span domain, struct strbuf *out);

/* Parameters of the session creation response. */
struct bosh_body_terms {
    struct span sid, domain;
    uint32_t wait_s, hold, inactivity_s;
};

/* Writes a response. elements must be self-contained (xmpp_framing_next()). terms may be
 * NULL. */
void bosh_body_answer(struct strbuf *out, const struct bosh_body_terms *terms,
                      struct span elements);

/* Writes a session's last response. condition: from XEP-0124, 17.2; NULL for a normal end. */
void bosh_body_end(struct strbuf *out, const char *condition, struct span elements);

/* Writes the response to a request that was resent on another connection (XEP-0124, 17.3). */
void bosh_body_replaced(struct strbuf *out);
