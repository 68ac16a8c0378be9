/* SPDX-License-Identifier: Apache-2.0 */
/* Delivers a contact's subscription stanza to a user's sessions (RFC 6121, 3).
 *
 * Threads: the user's worker. */
#pragma once

#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/stream/session_output.h"

/* row: a SUBSCRIPTION feed row. */
static inline void subscription_notify_user(struct user *u, const Store__FeedRow *row)
{
    for (struct session *s = u->sessions; s; s = s->next)
        if (s->live.is_available || s->live.is_receiver)
            session_output_subscription(s, row);
}
