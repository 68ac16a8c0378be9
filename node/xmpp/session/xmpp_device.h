/* SPDX-License-Identifier: Apache-2.0 */
/* Ties a stream to the device password of its login. The store ends the session when that is
 * revoked; this module ends it when that expires.
 *
 * Threads: the user's worker. */
#pragma once

#include "base/util/span.h"

struct xmpp_session;

/* A session ends with the device password of its bind, so no other login may resume it. True if
 * this node does not have the session's row yet. */
bool xmpp_device_may_resume(const struct xmpp_session *f, struct span session_id);

/* Call when the stream has got its session. It also ends a resumption that
 * xmpp_device_may_resume() could not judge. */
void xmpp_device_watch(struct xmpp_session *f);

void xmpp_device_stop(struct xmpp_session *f);
