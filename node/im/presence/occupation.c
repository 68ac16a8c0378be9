/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/occupation.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "node/im/core/live_session.h"
#include "node/im/core/user.h"
#include "proto/presence/stanza_payload.h"

bool occupation_apply(const struct user *u, struct span body, struct strbuf *out)
{
    return u->is_occupied && stanza_payload_compose(body, u->published->shown->body, out);
}

bool occupation_strip(const struct user *u, struct span body, struct span former,
                      struct strbuf *out)
{
    return u->is_occupied &&
           stanza_payload_decompose(body, u->published->shown->body, former, out);
}

bool occupation_compose(const struct user *u, struct live_session *l)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    const bool had_one = l->composed != NULL;
    presence_unref(STEAL(l->composed));
    if (!l->shown || !occupation_apply(u, l->shown->body, &body))
        return had_one;
    struct presence fields = *l->shown;
    fields.body = strbuf_span(&body);
    fields.id = SPAN_NONE;
    fields.stamp_us = wallclock_us(); /* peers drop presence whose stamp they have seen */
    l->composed = presence_new(&fields);
    return true;
}
