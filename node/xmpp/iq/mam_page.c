/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/mam_page.h"

#include "node/im/core/packet.h"
#include "node/xmpp/core/muc_render.h"
#include "node/xmpp/core/xmpp_render.h"
#include "proto/xmpp/im/mam_query.h"
#include "replication/read/read_archive_id.h"

bool mam_page_take(const struct read_archive_row *row, void *page)
{
    struct mam_page *p = page;
    const size_t size = row->message->body.len;

    if (p->row_count > 0 && size > MAM_PAGE_BYTES - p->byte_count)
        return false;
    p->byte_count += MIN(size, MAM_PAGE_BYTES);
    p->is_mention[p->row_count] =
        p->mentioned.nick.size && conversation_scan_is_mention(row, &p->mentioned, NULL);
    p->rows[p->row_count++] = packet_of_row(row->message, row->index);
    return true;
}

struct rsm_page mam_page_finish(struct mam_page *page, struct arena *arena)
{
    if (page->row_count == 0)
        return (struct rsm_page){.first = SPAN_NONE, .last = SPAN_NONE};
    for (size_t i = 0, k = page->row_count - 1; page->is_backwards && i < k; i++, k--) {
        struct packet *newer = page->rows[i];
        page->rows[i] = page->rows[k];
        page->rows[k] = newer;
    }
    return (struct rsm_page){
        .first = read_archive_id_text(arena, page->tag, page->rows[0]->index),
        .last = read_archive_id_text(arena, page->tag, page->rows[page->row_count - 1]->index)};
}

struct xml_node *mam_page_result(const struct mam_page *page, const struct packet *p,
                                 struct arena *arena)
{
    struct xml_node *stored = span_is_none(p->room)
                                  ? xmpp_render_stored(arena, p, page->owner, page->tag)
                                  : muc_render_stored(arena, p, page->secret);

    if (page->shows_addresses)
        muc_render_add_sender(arena, stored, p);
    return mam_query_result(
        arena, &(struct mam_query){.query_id = page->query_id},
        read_archive_id_text(arena, page->tag, p->host_index ? p->host_index : p->index),
        p->stamp_us, stored);
}

struct xml_node *mam_page_stanza(const struct mam_page *page, size_t position,
                                 struct arena *arena)
{
    /* XEP-0313, 4.2: flip-page reverses the sending order, but not the first and last ID. */
    const size_t at = page->is_flipped ? page->row_count - 1 - position : position;
    struct xml_node *result = mam_page_result(page, page->rows[at], arena);
    struct xml_node *message = stanza_new(arena, STANZA_MESSAGE, STANZA_NORMAL, page->owner,
                                          page->requester, SPAN_NONE);

    if (page->is_mention[page->is_backwards ? page->row_count - 1 - at : at])
        xml_node_add_new(arena, result, "mention", MAM_QUERY_EXTENSION);
    xml_node_add(message, result);
    return message;
}

void mam_page_done(struct mam_page *page)
{
    for (size_t i = 0; i < page->row_count; i++)
        packet_unref(page->rows[i]);
}
