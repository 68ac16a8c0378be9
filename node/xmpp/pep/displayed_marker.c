/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pep/displayed_marker.h"

#include "base/util/cleanup.h"
#include "node/im/core/im.h"
#include "node/im/message/position_batch.h"
#include "node/im/room/rooms.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/xmpp/core/stanza_id.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_archive_id.h"
#include "replication/read/read_conversation.h"

struct displayed_search {
    struct span id;
    uint64_t index;
};

static bool displayed_try_row(const struct read_archive_row *row, void *arg)
{
    struct displayed_search *search = arg;

    if (!row->is_sent &&
        (span_is(search->id, row->message->id) || span_is(search->id, row->message->origin_id)))
        search->index = row->index;
    return search->index == 0;
}

/* Most markers name the last message, which needs no scan. */
static void displayed_find(const struct statedb_view *view, struct span user, struct span with,
                           struct displayed_search *search)
{
    const struct read_archive_query query = {
        .with = with, .max = DISPLAYED_MARKER_LOOKS_MAX, .is_backwards = true};
    struct read_archive_row last = {.index = read_conversation_last(view, user, with)};
    Store__MessageRow *m = NULL;
    bool is_complete = false;

    if (last.index && read_message(view, last.index, &m) == 1) {
        last.message = m;
        last.is_sent = span_equal(address_bare_of(span_text(m->from)), user);
        (void)displayed_try_row(&last, search);
    }
    store__message_row__free_unpacked(m, NULL);
    if (search->index == 0)
        (void)read_archive(view, user, &query, displayed_try_row, search, &is_complete);
}

static bool displayed_take_host_index(const struct read_archive_row *row, void *arg)
{
    *(uint64_t *)arg = row->message->room ? row->message->room->host_index : 0;
    return false;
}

/* Older clients name the message by its sender's ID, which may be a number too. Only the store
 * of a room's own cluster ignores a position that is ahead of the room. */
static bool displayed_is_in_room(const struct xmpp_session *f, struct span room, struct span id)
{
    const struct read_archive_query query = {.with = SPAN_NONE, .max = 1, .is_backwards = true};
    const uint64_t number = rooms_is(f->im, room) ? read_archive_id_index(id, 0) : 0;
    uint64_t last = 0;
    bool is_complete = false;

    if (number == 0 || !im_peer_of(f->im, room))
        return number > 0;
    (void)read_archive(im_view(f->im), room, &query, displayed_take_host_index, &last,
                       &is_complete);
    return number <= last;
}

/* The stanza ID of the message that a marker names, or SPAN_NONE. In a room it names it by that
 * ID, and elsewhere by the sender's. */
static struct span displayed_of_marker(struct xmpp_session *f, struct arena *arena,
                                       const struct stanza *message, struct span to)
{
    const struct xml_node *n = xml_node_child(message->node, "displayed", XMPP_NS_MARKERS);

    n = n ? n : xml_node_child(message->node, "acknowledged", XMPP_NS_MARKERS);
    struct displayed_search search = {.id = n ? xml_node_attr(n, "id") : SPAN_NONE};
    if (search.id.size == 0)
        return SPAN_NONE;
    if (message->type == STANZA_GROUPCHAT)
        return displayed_is_in_room(f, to, search.id) ? search.id : SPAN_NONE;
    displayed_find(im_view(f->im), span_text(f->user), to, &search);
    return search.index ? read_archive_id_text(arena, f->archive_tag, search.index) : SPAN_NONE;
}

void displayed_marker_take(struct xmpp_session *f, struct arena *arena,
                           const struct stanza *message, const struct address *to)
{
    CLEANUP(strbuf_done) struct strbuf payload = {0};
    const struct xml_node *assist =
        xml_node_child(message->node, "displayed", READ_CONVERSATION_POSITIONS);
    const struct xml_node *given =
        assist ? xml_node_child(assist, "stanza-id", XMPP_NS_SID) : NULL;
    const struct span bare = address_bare(to);

    (void)xml_node_remove_all(message->node, "displayed", READ_CONVERSATION_POSITIONS);
    if (message->type == STANZA_ERROR)
        return;
    const struct span id =
        given ? xml_node_attr(given, "id") : displayed_of_marker(f, arena, message, bare);
    if (id.size == 0 || id.size > DISPLAYED_MARKER_ID_MAX)
        return;
    const bool is_in_room = message->type == STANZA_GROUPCHAT;
    const bool is_private =
        !is_in_room && (read_conversation_is_of_room(bare) ||
                        xml_node_child(message->node, "x", XMPP_NS_MUC_USER));
    const struct span with = is_private ? address_full(to) : bare;
    struct xml_node *displayed = xml_node_new(arena, "displayed", READ_CONVERSATION_POSITIONS);
    stanza_id_add(arena, displayed, is_in_room ? bare : span_text(f->user), id);
    /* The marker tells the contact, so the position is no secret. */
    if (!is_in_room && xml_node_child(message->node, "displayed", XMPP_NS_MARKERS))
        xml_node_add_new(arena, displayed, "shared", READ_CONVERSATION_OPTIONS);
    pubsub_stanza_format_payload(&payload, displayed);
    if (with.size <= PUBSUB_STANZA_NAME_MAX)
        position_batch_add(f->session, with, strbuf_span(&payload),
                           read_archive_id_index(id, is_in_room ? 0 : f->archive_tag));
}
