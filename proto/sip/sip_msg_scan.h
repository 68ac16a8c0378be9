/* SPDX-License-Identifier: Apache-2.0 */
/* The checks that run before sofia-sip sees a message. One linear pass splits the header
 * section into fields, enforces the limits of sip_msg.h, and delimits the body.
 *
 * The scan continues after an error and omits the bad fields, so that a clean error response
 * can be built from the others. Pure. */
#pragma once

#include "proto/sip/sip_msg.h"

struct sip_msg_scan {
    struct span start_line;
    struct sip_msg_header headers[SIP_MSG_HEADERS_MAX];
    bool is_typed[SIP_MSG_HEADERS_MAX]; /* the field is passed to sofia-sip */
    size_t header_count;
    struct span body;
    bool has_via;
    unsigned fault; /* SIP status of the first error, or 0 */
    const char *fault_reason;
};

/* Unfolds the text in place; the spans point into it. Bytes after the body are ignored (RFC
 * 3261, 18.3). */
void sip_msg_scan_run(char *text, size_t size, struct sip_msg_scan *ret_scan);

/* The Content-Length of a header section that ends with its empty line, clamped to 2^31 - 1.
 * Returns ERR_NOT_FOUND without one, and ERR_PROTOCOL for a bad or repeated one. */
int sip_msg_scan_content_length(struct span head);
