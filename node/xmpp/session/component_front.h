/* SPDX-License-Identifier: Apache-2.0 */
/* Component session (XEP-0114): translates between a component's stanzas and the IM core. It is
 * the upper end of a stream channel (line.h) from the connection (component.h), and opens the
 * gate of its domain (node/im/remote/gates.h).
 *
 * Threads: component_front_start() on the connection's loop; the rest on the domain's
 * worker. */
#pragma once

#include "base/util/span.h"

struct im;
struct line;

/* Returns 0, or ERR_FULL or ERR_CLOSED, in which case the caller still owns the channel. */
int component_front_start(struct im *im, struct line *line, struct span domain);
