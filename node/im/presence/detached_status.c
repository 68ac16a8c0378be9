/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/detached_status.h"

#include "base/util/cleanup.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/presence/availability.h"
#include "proto/archive/stored_payload.h"
#include "proto/presence/stanza_payload.h"

static bool detached_yields(const struct live_session *l)
{
    return !l->has_client && l->is_available && l->shown &&
           span_is(stored_payload_attribute(l->shown->body, "<yield xmlns='"),
                   DETACHED_STATUS_NS);
}

bool detached_status_applies(const struct user *u)
{
    for (const struct session *s = u ? u->sessions : NULL; s; s = s->next)
        if (detached_yields(&s->live))
            return true;
    return false;
}

void detached_status_follow(struct user *u)
{
    const struct presence *latest = NULL;

    for (const struct live_session *l = u ? u->live_sessions : NULL; l; l = l->next)
        if (l->has_client && l->is_available && live_session_visible(l) &&
            (!latest || l->shown->stamp_us > latest->stamp_us))
            latest = l->shown;
    for (struct session *s = latest ? u->sessions : NULL; s; s = s->next) {
        CLEANUP(strbuf_done) struct strbuf body = {0};
        if (!detached_yields(&s->live))
            continue;
        stanza_payload_adopt(s->live.shown->body, latest->body, &body);
        if (!span_equal(strbuf_span(&body), s->live.shown->body))
            availability_show_again(s, strbuf_span(&body));
    }
}
