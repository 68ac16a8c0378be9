/* SPDX-License-Identifier: Apache-2.0 */
/* Support for front ends that process a client's stanzas in order (RFC 6120, 10.1). A durable
 * change takes effect when its entry is applied and this worker has read it from the change
 * feed; frontend.change_finished() reports the former.
 *
 * Threads: the session's worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct session;

/* The stanza number of the newest pending change after stanza `after`, or 0. Messages do not
 * count. Nor does leaving a room, or a join that is set aside until there is a quorum. */
uint64_t input_order_pending(const struct session *s, uint64_t after);

/* Whether every pending change is a join or a leave of a room. */
bool input_order_has_only_joins(const struct session *s);

/* Like session_write(), but queued after the stanzas that the log entry at index causes. */
void input_order_write_after(struct session *s, uint64_t index, struct span wire);
