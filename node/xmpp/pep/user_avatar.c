/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pep/user_avatar.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "node/im/core/im.h"
#include "node/im/core/presence.h"
#include "node/im/presence/pep_notify.h"
#include "node/im/session/session.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/avatar.h"
#include "replication/read/read_item.h"

struct avatar_search {
    struct arena *arena;
    struct avatar *avatar;
    enum user_avatar found;
};

static bool avatar_look_at(uint64_t number, const Store__ItemRow *row, void *arg)
{
    struct avatar_search *search = arg;
    const struct xml_node *metadata = pep_batch_element(
        search->arena, span_of((const char *)row->payload.data, row->payload.len));
    (void)number;

    if (metadata && avatar_named(metadata, search->avatar))
        search->found = USER_AVATAR_THERE;
    return false; /* stop after the first item, which is the newest */
}

enum user_avatar user_avatar_find(const struct statedb_view *view, struct span owner,
                                  struct arena *arena, struct avatar *ret_avatar)
{
    struct avatar_search search = {arena, ret_avatar, USER_AVATAR_REMOVED};
    Store__ItemNodeRow *node = NULL;

    if (read_item_node(view, owner, SPAN(AVATAR_METADATA), &node) != 1)
        return USER_AVATAR_NEVER;
    store__item_node_row__free_unpacked(node, NULL);
    (void)read_item_each(view, owner, SPAN(AVATAR_METADATA), avatar_look_at, &search);
    return search.found;
}

/* ---- vCard ------------------------------------------------------------------------------- */

void user_avatar_show(const struct statedb_view *view, struct span owner, struct span reader,
                      struct arena *arena, struct xml_node *vcard)
{
    struct avatar avatar = {0};
    Store__ItemNodeRow *node = NULL;
    Store__ItemRow *row = NULL;

    if (xml_node_child(vcard, "PHOTO", XMPP_NS_VCARD) ||
        user_avatar_find(view, owner, arena, &avatar) != USER_AVATAR_THERE ||
        read_item_node(view, owner, SPAN(AVATAR_DATA), &node) != 1)
        return;
    const bool may_see = pep_notify_may_see(view, owner, node->options, reader);
    store__item_node_row__free_unpacked(node, NULL);
    if (!may_see || read_item(view, owner, SPAN(AVATAR_DATA), avatar.id, &row) != 1)
        return;
    const struct xml_node *data =
        pep_batch_element(arena, span_of((const char *)row->payload.data, row->payload.len));
    store__item_row__free_unpacked(row, NULL);
    if (!data)
        return;
    avatar.data = xml_node_text(data, arena);
    avatar_add_photo(arena, vcard, &avatar);
}

void user_avatar_take(const struct statedb_view *view, struct span owner,
                      struct xml_node *vcard, struct pep_batch *steps)
{
    struct avatar former = {0}, photo = {0};
    const enum user_avatar before = user_avatar_find(view, owner, steps->arena, &former);

    if (avatar_photo(vcard, steps->arena, &photo)) {
        avatar_remove_photo(vcard);
        if (before == USER_AVATAR_THERE && span_equal(former.id, photo.id))
            return; /* unchanged: the client wrote back the photo that it read */
        (void)pep_batch_publish(steps, SPAN(AVATAR_DATA), photo.id,
                                avatar_data(steps->arena, &photo));
        (void)pep_batch_publish(steps, SPAN(AVATAR_METADATA), photo.id,
                                avatar_metadata(steps->arena, &photo));
    } else if (before == USER_AVATAR_THERE) {
        (void)pep_batch_publish(steps, SPAN(AVATAR_METADATA), SPAN("none"),
                                avatar_metadata(steps->arena, NULL));
    }
}

/* ---- Presence ---------------------------------------------------------------------------- */

static bool avatar_mark_for(const struct xmpp_session *f, struct arena *arena,
                            struct xml_node *presence)
{
    struct avatar avatar = {0};

    switch (user_avatar_find(im_view(f->im), span_text(f->user), arena, &avatar)) {
    case USER_AVATAR_NEVER:
        return false;
    case USER_AVATAR_REMOVED:
        return avatar_mark(arena, presence, SPAN(""));
    case USER_AVATAR_THERE:
        break;
    }
    return avatar_mark(arena, presence, avatar.id);
}

void user_avatar_mark(const struct xmpp_session *f, struct arena *arena,
                      struct xml_node *presence)
{
    (void)avatar_mark_for(f, arena, presence);
}

void user_avatar_published(void *arg, struct span node)
{
    const struct xmpp_session *f = arg;
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf body = {0};
    const struct presence *shown = f->session ? session_shown(f->session) : NULL;

    if (!span_is(node, AVATAR_METADATA) || !shown || shown->kind != PRESENCE_AVAILABLE)
        return;
    struct xml_node *presence = pep_batch_content(&arena, shown->body);
    if (!presence || !avatar_mark_for(f, &arena, presence))
        return;
    xml_writer_children(&body, presence, SPAN(XMPP_NS_CLIENT));
    session_show_again(f->session, strbuf_span(&body));
}
