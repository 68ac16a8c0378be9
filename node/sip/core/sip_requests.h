/* SPDX-License-Identifier: Apache-2.0 */
/* The server transactions of a node, for sip_dispatch and sip_incoming.
 *
 * A completed UDP transaction keeps only its response, for 32 s. When the kept responses reach
 * their size limit, the oldest are dropped early. */
#pragma once

#include "node/sip/core/sip_incoming.h"

enum {
    SIP_REQUESTS_OPEN_MAX = 20000,     /* without a reply yet; more get 503 */
    SIP_REQUESTS_KEPT_MAX = 128 << 20, /* bytes of completed transactions */
};

struct sip_requests *sip_requests_new(struct sip_context *context);

/* Answers the requests that are still open with 503. */
void sip_requests_free(struct sip_requests *requests);

/* Takes ownership of the message. The request has no transaction yet. */
struct sip_incoming *sip_requests_wrap(struct sip_context *context, struct sip_msg *message,
                                       const struct sip_hop *source);

/* Handles a retransmission or a merged request (RFC 3261, 8.2.2.2). Returns true if it was one;
 * the request is then freed. */
bool sip_requests_absorb(struct sip_incoming *request);

/* Starts the transaction of an authenticated request. At the limit it replies with 503 and
 * returns false. */
bool sip_requests_begin(struct sip_incoming *request);

/* The buffer in which to render a response, emptied. */
struct strbuf *sip_requests_buffer(struct sip_requests *requests);

/* Sends the response in that buffer, and frees the request. */
void sip_requests_complete(struct sip_incoming *request, unsigned status);
