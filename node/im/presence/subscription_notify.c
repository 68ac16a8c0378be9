/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/subscription_notify.h"

#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/stream/session_output.h"

bool subscription_notify_pending(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct session *s = arg;
    if (row->is_pending_in && !user_blocks(s->user, contact)) {
        const struct presence fields = {
            .kind = PRESENCE_ASK,
            .from = contact,
            .to = s->live.bare,
            .body = span_of(row->pending_body.data ? (const char *)row->pending_body.data : "",
                            row->pending_body.len)};
        struct presence *ask = presence_new(&fields);
        session_output_presence(s, ask);
        presence_unref(ask);
    }
    return true;
}

void subscription_notify_user(struct user *u, const Store__FeedRow *row)
{
    for (struct session *s = u->sessions; s; s = s->next)
        if (s->live.is_available || s->live.is_receiver)
            subscription_notify_session(s, row);
}

void subscription_notify_session(struct session *s, const Store__FeedRow *row)
{
    struct presence *p = presence_of_row(row, s->live.bare);
    if (p)
        session_output_presence(s, p);
    presence_unref(p);
}
