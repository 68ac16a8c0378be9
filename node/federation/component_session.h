/* SPDX-License-Identifier: Apache-2.0 */
/* Component session (XEP-0114): translates between a component's stanzas and the IM core. It is
 * the upper end of a stream channel (stream_channel.h) from the connection (component.h), and
 * opens the connection of its domain (node/im/remote/remote_domain.h). Stored messages,
 * subscription stanzas and the traffic of rooms take the path of federation
 * (federation_input.h).
 *
 * Threads: component_session_start() on the connection's loop; the rest on the domain's
 * worker. */
#pragma once

#include "base/util/span.h"

struct im;
struct stream_channel;
struct upload_config;

/* Returns 0, or ERR_FULL or ERR_CLOSED, in which case the caller still owns the channel. */
int component_session_start(struct im *im, const struct upload_config *uploads,
                            struct stream_channel *channel, struct span domain);
