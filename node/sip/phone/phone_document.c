/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/phone/phone_document.h"

#include "base/util/cleanup.h"
#include "cluster/services/telephony/phone/phone_state.h"
#include "proto/presence/call_state.h"
#include "proto/sip/body/pidf_calls.h"
#include "proto/sip/body/pidf_render.h"
#include "proto/sip/sip_address.h"

uint32_t phone_document_activities(uint32_t flags)
{
    return (flags & PHONE_STATE_BUSY ? PRESENCE_STATE_ON_THE_PHONE : 0U) |
           (flags & PHONE_STATE_RINGING ? PRESENCE_STATE_ALERTING : 0U) |
           (flags & (PHONE_STATE_DND | PHONE_STATE_CLIENT_DND) ? PRESENCE_STATE_DND : 0U);
}

struct presence_state *phone_document_calls(const struct statedb_view *view,
                                            struct phone_line_list lines)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct presence_dialog dialogs[PRESENCE_DIALOG_MAX];
    size_t count = 0;

    for (size_t i = 0; i < lines.count; i++) {
        const struct phone_state_sources sources =
            phone_state_sources(view, lines.at[i], &arena);
        for (size_t k = 0; k < sources.count; k++) {
            const ProtobufCBinaryData packed = sources.at[k]->calls;
            struct presence_state *stored =
                packed.len ? presence_state_unpack(span_of(packed.data, packed.len)) : NULL;
            struct presence_dialog implied[2];
            const struct presence_dialog *from = stored ? stored->dialogs : implied;
            const size_t from_count =
                stored ? stored->dialog_count
                       : call_state_of_activities(
                             phone_document_activities(sources.at[k]->flags), implied);
            for (size_t n = 0; n < from_count && count < PRESENCE_DIALOG_MAX; n++) {
                if (from[n].state == PRESENCE_DIALOG_TERMINATED)
                    continue;
                struct presence_dialog *d = &dialogs[count++];
                *d = from[n];
                for (size_t t = 0; t < PRESENCE_DIALOG_TEXTS; t++)
                    d->texts[t] = arena_copy(&arena, d->texts[t]);
                d->line = span_text(lines.at[i]->number);
            }
            presence_state_unref(stored);
        }
    }
    return call_state_new(dialogs, count);
}

void phone_document_pidf(struct strbuf *out, struct span entity, uint32_t flags,
                         const struct presence_state *calls)
{
    const bool is_open = !(flags & PHONE_STATE_UNREGISTERED) ||
                         (flags & (PHONE_STATE_BUSY | PHONE_STATE_RINGING));
    const uint32_t activities = phone_document_activities(flags);
    const struct presence_state_tuple tuple = {.id = SPAN("phone"),
                                               .activities = is_open ? activities : 0,
                                               .capabilities = PRESENCE_STATE_AUDIO,
                                               .is_open = is_open};
    struct presence_state state = {
        .activities = tuple.activities, .tuples = &tuple, .tuple_count = 1};

    if (is_open && !activities)
        state.activities = PRESENCE_STATE_AVAILABLE; /* clears DND on a Cisco phone */
    pidf_render_document(out, entity, &state, PIDF_RENDER_CISCO);
    if (calls)
        pidf_calls_add(out, calls->dialogs, calls->dialog_count);
}

static void phone_document_add_host(struct strbuf *out, const char *host)
{
    strbuf_printf(out, strchr(host, ':') ? "[%s]" : "%s", host);
}

void phone_document_user_uri(struct strbuf *out, const char *user_id, const char *host)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};

    strbuf_printf(&address, "%s@", user_id);
    phone_document_add_host(&address, host);
    sip_address_to_uri(out, strbuf_span(&address));
}

void phone_document_next_hop(struct strbuf *out, const char *host, uint32_t port,
                             const char *transport)
{
    strbuf_add_text(out, "sip:");
    phone_document_add_host(out, host);
    if (port)
        strbuf_printf(out, ":%u", port);
    strbuf_printf(out, ";transport=%s", transport);
}
