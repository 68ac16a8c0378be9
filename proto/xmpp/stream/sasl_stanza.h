/* SPDX-License-Identifier: Apache-2.0 */
/* SASL elements of RFC 6120, 6 and of SASL2 (XEP-0388), with SASL2's inline features: Bind 2
 * (XEP-0386), stream resumption (XEP-0198, "SASL2") and FAST tokens (XEP-0484).
 *
 * A request is parsed completely before it is acted on; unknown children are ignored, as the
 * XEPs require. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "proto/auth/sasl_condition.h"
#include "proto/xml/xml_node.h"

/* A parsed `<authenticate/>`. Its strings are in the given arena. */
struct sasl_stanza {
    struct span mechanism;
    struct span initial; /* SPAN_NONE: no initial response; "=": an empty one */
    struct span agent;   /* id of the user agent; empty: none */

    bool has_resume; /* resumption is tried before binding */
    struct span previd;
    uint32_t h;

    bool has_bind;
    struct span tag; /* the client's name for itself; empty: none */
    bool has_acks;   /* inline `<enable/>` of XEP-0198 */
    bool wants_resume;
    bool has_carbons;
    bool is_inactive;

    struct span token_mechanism; /* `<request-token/>`; empty: none */
    uint64_t token_count;        /* from `<fast/>`; 0: none */
    bool is_token_invalidated;
};

/* Copies all strings into the arena, so that the result can outlive the element. */
void sasl_stanza_parse(const struct xml_node *authenticate, struct arena *arena,
                       struct sasl_stanza *ret_stanza);

/* The text of `<response/>` and the like, without the white space around it. */
struct span sasl_stanza_text(const struct xml_node *n);

void sasl_stanza_challenge(struct strbuf *out, bool is_sasl2, struct span payload);
/* text may be NULL. */
void sasl_stanza_failure(struct strbuf *out, bool is_sasl2, enum sasl_condition condition,
                         const char *text);

struct sasl_stanza_success {
    struct span payload; /* additional data; empty: none */
    struct span address; /* a full JID if a resource is bound */
    struct span inner;   /* serialized elements that follow */
};
void sasl_stanza_success(struct strbuf *out, const struct sasl_stanza_success *success);

/* Writes `<token/>`, for use inside `<success/>`. */
void sasl_stanza_token(struct strbuf *out, struct span token, uint64_t expires_us);
/* Writes `<bound/>` around the responses of the inline features. */
void sasl_stanza_bound(struct strbuf *out, struct span inner);
