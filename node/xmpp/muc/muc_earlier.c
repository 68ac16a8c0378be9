/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/muc/muc_earlier.h"

#include "base/sys/failed_read.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/strbuf.h"
#include "base/util/utf8.h"
#include "proto/auth/address.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_room.h"

#define MUC_NS_REPLY    "urn:xmpp:reply:0"    /* XEP-0461 */
#define MUC_NS_FALLBACK "urn:xmpp:fallback:0" /* XEP-0428 */

enum { MUC_CORRECTED_LOOKS_MAX = 1000 };

/* The number of code points stays, because other elements refer to positions in the body. */
static void muc_blank(struct arena *arena, struct xml_node *body, const struct xml_node *range)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    struct span rest = xml_node_text(body, arena);
    uint64_t start = 0, end = UINT64_MAX;

    (void)decimal_u64(xml_node_attr(range, "start"), &start);
    (void)decimal_u64(xml_node_attr(range, "end"), &end);
    for (uint64_t at = 0; rest.size > 0; at++) {
        uint32_t character = 0;
        const size_t size = MAX(utf8_char_size(rest, &character), (size_t)1);
        if (at < start || at >= end || character == '\n' || (at == start && character == '>'))
            strbuf_add(&out, span_first(rest, size));
        else
            strbuf_add_text(&out, at == start + 2 ? "…" : " ");
        rest = span_from(rest, size);
    }
    body->first_child = body->last_child = NULL;
    xml_node_add_text(arena, body, arena_copy(arena, strbuf_span(&out)));
}

/* Clients add a reply's quotation by themselves. Those who may read the original find it by its
 * ID. */
static void muc_blank_quotation(const struct muc_earlier_post *post, uint64_t admission)
{
    const struct xml_node *message = post->message;
    const struct xml_node *reply = xml_node_child(message, "reply", MUC_NS_REPLY);
    const struct xml_node *n = xml_node_child(message, "fallback", MUC_NS_FALLBACK);
    uint64_t original = 0;

    while (n && !span_is(xml_node_attr(n, "for"), MUC_NS_REPLY))
        n = xml_node_next(n, "fallback", MUC_NS_FALLBACK);
    const struct xml_node *range = n ? xml_node_child(n, "body", MUC_NS_FALLBACK) : NULL;
    struct xml_node *body = xml_node_child(message, "body", XMPP_NS_CLIENT);
    if (!reply || !range || !body)
        return;
    (void)decimal_u64(xml_node_attr(reply, "id"), &original);
    if (original < admission)
        muc_blank(post->arena, body, range);
}

struct muc_corrected {
    struct span sender, id;
    uint64_t index; /* at the room's host; 0: not found */
};

static bool muc_find_corrected(const struct read_archive_row *row, void *arg)
{
    struct muc_corrected *c = arg;
    const Store__MessageRow *m = row->message;

    if ((span_is(c->id, m->id) || span_is(c->id, m->origin_id)) &&
        span_equal(address_bare_of(span_text(m->from)), c->sender))
        c->index = m->room && m->room->host_index ? m->room->host_index : row->index;
    return !c->index;
}

/* A correction has the whole text again (XEP-0308). An original that is not among the latest
 * messages counts as earlier, and a mirror has only those. */
static bool muc_corrects_earlier(const struct muc_earlier_post *post,
                                 const Store__RoomRow *room, struct span id)
{
    const struct read_archive_query latest = {
        .with = SPAN_NONE, .max = MUC_CORRECTED_LOOKS_MAX, .is_backwards = true};
    struct muc_corrected c = {post->sender, id, 0};
    bool is_complete = false;

    if (read_archive(post->view, post->room, &latest, muc_find_corrected, &c, &is_complete) < 0)
        return true;
    if (c.index)
        return c.index < read_room_admission_index(room);
    return !is_complete || (room->host_peer && !room->config->is_passing);
}

struct muc_earlier_refusal muc_earlier_check(const struct muc_earlier_post *post)
{
    const struct xml_node *replace = xml_node_child(post->message, "replace", XMPP_NS_CORRECT);
    const struct span id = replace ? xml_node_attr(replace, "id") : SPAN_NONE;
    const struct muc_earlier_refusal none = {};
    READ_OWNED Store__RoomRow *room = NULL;

    if (!id.size && !xml_node_child(post->message, "reply", MUC_NS_REPLY))
        return none;
    if (read_room(post->view, post->room, &room) < 0)
        return (struct muc_earlier_refusal){STANZA_ERROR_INTERNAL_SERVER_ERROR,
                                            FAILED_READ_TEXT};
    if (!room || read_room_admission_index(room) == 0)
        return none;
    muc_blank_quotation(post, read_room_admission_index(room));
    if (!id.size || !muc_corrects_earlier(post, room, id))
        return none;
    return (struct muc_earlier_refusal){
        STANZA_ERROR_POLICY_VIOLATION,
        "Somebody has joined who may not read this message, so it cannot be edited."};
}
