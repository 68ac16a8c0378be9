/* SPDX-License-Identifier: Apache-2.0 */
/* The elements of stream management (XEP-0198, urn:xmpp:sm:3). h counts stanzas modulo
 * 2^32 (XEP-0198, 4). */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/stanza_error.h"

enum sm_stanza_kind {
    SM_STANZA_NONE, /* not a stream management element that clients send */
    SM_STANZA_ENABLE,
    SM_STANZA_RESUME,
    SM_STANZA_REQUEST,   /* <r/> */
    SM_STANZA_ACK,       /* <a/> */
    SM_STANZA_MALFORMED, /* h or previd is missing or invalid */
};

struct sm_stanza {
    enum sm_stanza_kind kind;
    bool wants_resume;  /* for ENABLE */
    uint32_t max;       /* seconds requested by ENABLE; 0: absent */
    uint32_t h;         /* for RESUME and ACK */
    struct span previd; /* for RESUME; borrowed */
};

void sm_stanza_parse(const struct xml_node *n, struct sm_stanza *ret_sm);

/* id empty: not resumable. location empty: omitted. */
void sm_stanza_enabled(struct strbuf *out, struct span id, uint32_t max_s,
                       struct span location);
void sm_stanza_resumed(struct strbuf *out, struct span previd, uint32_t h);
/* has_h: the number of stanzas received on the previous stream is known. */
void sm_stanza_failed(struct strbuf *out, enum stanza_error_condition condition, bool has_h,
                      uint32_t h);
void sm_stanza_request(struct strbuf *out);
void sm_stanza_ack(struct strbuf *out, uint32_t h);
/* The stream error that answers an h beyond what was sent (XEP-0198, 4). */
void sm_stanza_count_too_high(struct strbuf *out, uint32_t h, uint32_t sent);
