/* SPDX-License-Identifier: Apache-2.0 */
/* Fan-out rate limit: recipients per second for one session. A room message or presence update
 * costs the client a few bytes but the cluster one delivery per recipient, so recipients are
 * counted. Reading from a session over the configured rate pauses until it is within it again
 * (front.h, window()), as with the byte rate limit.
 *
 * Threads: the session's worker. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/event/wheel.h"
#include "base/sys/allowance.h"

struct session;

enum { REACH_BURST_S = 4 }; /* burst size, in seconds of the rate */

struct reach {
    struct allowance allowance;
    struct wheel_timer timer; /* armed while the session is throttled */
};

/* Charges the session for count recipients. */
void reach_add(struct session *s, size_t count);
bool reach_is_ahead(const struct session *s);

/* Call before the session is freed. */
void reach_done(struct session *s);
