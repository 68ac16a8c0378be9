/* SPDX-License-Identifier: Apache-2.0 */
/* Opens a TCP connection to the first address that answers.
 *
 * Addresses are IP literals or names, which may resolve to several. They are tried in order,
 * each with an equal share of the remaining time. For failure detection, "refused" is reported
 * only if every address refused, which means the host is up and nothing listens. If any address
 * does not answer, the result is a timeout.
 *
 * Threads: the loop's own thread only. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/loop.h"

struct dial; /* opaque */

enum {
    DIAL_ADDRESSES_MAX = 8,  /* addresses or names per dial */
    DIAL_CANDIDATES_MAX = 8, /* addresses tried per name */
};

/* result >= 0: a connected socket that the callee owns (non-blocking, close-on-exec,
 * TCP_NODELAY). result < 0: UV_ECONNREFUSED if every address refused, ERR_TIMEOUT, ERR_DENIED
 * (egress.h), or another error (UV_EHOSTUNREACH, UV_EAI_NONAME ...). The dial is no longer
 * valid. */
typedef void (*dial_done_fn)(int result, void *arg);

/* addresses are borrowed for the call only. done is called once, never synchronously, unless
 * dial_cancel() comes first. Returns 0, or ERR_INVALID for no or too many addresses. */
int dial_start(struct loop *loop, const char *const *addresses, size_t count, uint16_t port,
               uint32_t deadline_ms, dial_done_fn done, void *arg, struct dial **ret_dial);

/* Connects from this local IP address where the family matches. Call it right after
 * dial_start(). */
void dial_set_source(struct dial *d, const char *address);

/* Connects whatever egress_refusal() says. Call it right after dial_start(). */
void dial_set_exempt(struct dial *d);

/* Cancels the attempt; done is not called. NULL is fine. */
void dial_cancel(struct dial *d);
