/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/core/session_info.h"

#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"

struct span session_info_id(const struct session *s)
{
    return span_of(s->live.id, SESSION_ID_SIZE);
}

struct span session_info_address(const struct session *s)
{
    return span_of(s->live.address, s->live.bare.size + 1 + s->live.resource.size);
}

uint64_t session_info_known(const struct session *s)
{
    if (s->worker->is_alone)
        return s->inbound.safe;
    return MAX(s->safe_applied, s->safe_mirrored);
}

uint64_t session_info_safe(const struct session *s)
{
    const uint64_t known = session_info_known(s);
    const uint64_t safe = MIN(known, s->inbound.safe);
    return inbound_seq_safe_h(&s->inbound, MAX(safe, s->safe_local));
}

uint32_t session_info_resume_window_ms(const struct session *s)
{
    enum { RELOAD_MS = 5000 };
    const uint32_t now_ms = (uint32_t)s->worker->settings.resume_window_ms;
    return s->is_page_closed ? RELOAD_MS : MAX(s->window_reported_ms, now_ms);
}
