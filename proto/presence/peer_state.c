/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/presence/peer_state.h"

#include "base/util/arena.h"
#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "proto/xml/xml_document.h"
#include "proto/xml/xml_node.h"

#define PEER_STATE_NS "urn:presenced:state:0"

/* The person and the tuples, borrowed and without rich presence. */
static struct presence_state peer_state_plain(const struct presence_state *s,
                                              struct presence_state_tuple *tuples)
{
    for (size_t i = 0; i < s->tuple_count; i++) {
        tuples[i] = s->tuples[i];
        tuples[i].rich = SPAN_NONE;
        tuples[i].priority = MIN(tuples[i].priority, 1000);
    }
    return (struct presence_state){.activities = s->activities,
                                   .note = s->note,
                                   .lang = s->lang,
                                   .tuples = tuples,
                                   .tuple_count = s->tuple_count};
}

void peer_state_write(const struct presence_state *s, uint32_t access, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf packed = {0};
    struct presence_state_tuple tuples[PRESENCE_STATE_TUPLES_MAX];
    struct presence_dialog dialogs[PRESENCE_DIALOG_MAX];
    struct presence_state shown = access & (PEER_STATE_CONTACT | PEER_STATE_PRESENCE)
                                      ? peer_state_plain(s, tuples)
                                      : (struct presence_state){0};

    shown.dialogs = dialogs;
    shown.dialog_count = access & (PEER_STATE_CONTACT | PEER_STATE_LAMP) ? s->dialog_count : 0;
    for (size_t i = 0; i < shown.dialog_count; i++) {
        const struct presence_dialog *d = &s->dialogs[i];
        const struct presence_dialog brief = {
            .id = d->id, .line = d->line, .state = d->state, .direction = d->direction};
        dialogs[i] = access & PEER_STATE_PICKUP ? *d : brief;
    }
    presence_state_pack(&shown, &packed);
    strbuf_printf(out, "<state xmlns='" PEER_STATE_NS "' access='%u'>", access);
    base64_encode(out, strbuf_span(&packed));
    strbuf_add_text(out, "</state>");
}

struct presence_state *peer_state_read(struct span payload, uint32_t *ret_access)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf packed = {0};
    struct presence_state_tuple tuples[PRESENCE_STATE_TUPLES_MAX];
    struct xml_node *root = NULL;
    const char *error = NULL;
    uint32_t access = 0;

    *ret_access = 0;
    if (payload.size == 0 || xml_document_parse(payload, &arena, &root, &error) < 0 ||
        !xml_node_is(root, "state", PEER_STATE_NS) ||
        decimal_u32(xml_node_attr(root, "access"), &access) < 0 ||
        base64_decode(&packed, xml_node_text(root, &arena)) < 0)
        return NULL;
    struct presence_state *sent = presence_state_unpack(strbuf_span(&packed));
    if (!sent)
        return NULL;
    const struct presence_state plain = peer_state_plain(sent, tuples);
    struct presence_state *s =
        presence_state_with_dialogs(&plain, sent->dialogs, sent->dialog_count);
    presence_state_unref(sent);
    *ret_access = access;
    return s;
}
