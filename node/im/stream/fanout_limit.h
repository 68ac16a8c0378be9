/* SPDX-License-Identifier: Apache-2.0 */
/* Fan-out rate limit: recipients per second for one session. A room message or presence update
 * costs the client a few bytes but the cluster one delivery per recipient, so recipients are
 * counted. Reading from a session over the configured rate pauses until it is within it again
 * (frontend.h, window()), as with the byte rate limit.
 *
 * Threads: the session's worker. */
#pragma once

#include <stddef.h>

#include "base/event/wheel.h"
#include "base/sys/token_bucket.h"

struct session;

enum { FANOUT_LIMIT_BURST_S = 4 }; /* burst size, in seconds of the rate */

struct fanout_limit {
    struct token_bucket bucket;
    struct wheel_timer timer; /* armed while the session is throttled */
};

/* Charges the session for count recipients. */
void fanout_limit_add(struct session *s, size_t count);
bool fanout_limit_is_ahead(const struct session *s);

/* Call before the session is freed. */
void fanout_limit_done(struct session *s);
