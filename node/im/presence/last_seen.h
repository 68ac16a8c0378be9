/* SPDX-License-Identifier: Apache-2.0 */
/* Last activity lookup (XEP-0012): how long a user has been offline.
 *
 * Presence is not stored, so only the user's worker knows whether the user is online; the store
 * knows when the last session ended. The query goes to that worker, and the answer returns to
 * the requesting session if it still exists.
 *
 * Threads: the requester's worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "node/im/session/session.h"

struct im_worker;

/* s: the requesting session, or NULL. seconds: 0 if online, UINT64_MAX if currently unknown. */
typedef void (*last_seen_fn)(struct im_worker *home, struct session *s, struct span ticket,
                             uint64_t seconds);

/* user: bare JID of a local account. s: the requesting session, or NULL if there is none.
 * answered() is called asynchronously, and never for a session that has ended. */
void last_seen_ask(struct im_worker *home, const struct session *s, struct span user,
                   struct span ticket, last_seen_fn answered);
