/* SPDX-License-Identifier: Apache-2.0 */
/* Reads one HTTP/1.1 response that has a length or chunks (RFC 9112), over llhttp. Pure. */
#pragma once

#include "base/util/strbuf.h"

enum { HTTP1_REPLY_SIZE_MAX = 4 << 20 }; /* bytes, with the head */

/* Zeroed is empty. */
struct http1_reply {
    unsigned status;
    struct strbuf location, body;
    /* The reader's. */
    void *parser;
    struct strbuf field;
    size_t size;
    bool is_complete;
};

/* Returns 1 once the response is complete, 0 for more bytes, ERR_PROTOCOL or ERR_TOO_BIG. */
int http1_reply_feed(struct http1_reply *r, struct span bytes);
void http1_reply_done(struct http1_reply *r);
