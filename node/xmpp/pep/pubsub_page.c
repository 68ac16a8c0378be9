/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pep/pubsub_page.h"

#include <stdint.h>
#include <string.h>

#include "base/util/arena.h"
#include "cluster/services/directory/directory_profile.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "replication/read/read_item.h"
#include "replication/read/read_wall.h"

/* Maximum payload bytes per page. */
enum { PUBSUB_PAGE_SIZE_MAX = 1 << 20 };

/* A node's item ids, newest first, up to the requested maximum. */
struct pubsub_page {
    struct arena *arena;
    uint64_t *numbers;
    struct span *ids;
    size_t count, capacity, max;
};

/* Returns false to stop. */
static bool pubsub_page_row(struct pubsub_page *l, uint64_t number, const Store__ItemRow *row)
{
    if (l->count == l->capacity) {
        const size_t capacity = l->capacity ? 2 * l->capacity : 16;
        uint64_t *numbers = arena_zeroed(l->arena, capacity * sizeof(*numbers));
        struct span *ids = arena_zeroed(l->arena, capacity * sizeof(*ids));
        if (l->count) {
            memcpy(numbers, l->numbers, l->count * sizeof(*numbers));
            memcpy(ids, l->ids, l->count * sizeof(*ids));
        }
        l->numbers = numbers;
        l->ids = ids;
        l->capacity = capacity;
    }
    l->numbers[l->count] = number;
    l->ids[l->count++] = arena_copy(l->arena, span_text(row->id));
    return l->count < l->max;
}

/* The position of an id; count if it is not found. */
static size_t pubsub_page_position(const struct pubsub_page *l, struct span id)
{
    size_t i = 0;
    while (i < l->count && !span_equal(l->ids[i], id))
        i++;
    return i;
}

/* Computes the requested page [*from, *to). Returns false if it names an unknown item. */
static bool pubsub_page_bounds(const struct pubsub_page *l, const struct rsm *rsm, size_t *from,
                               size_t *to)
{
    const size_t max = rsm->has_max ? rsm->max : l->count;

    *from = rsm->has_index && rsm->index < l->count ? rsm->index : 0;
    *to = l->count;
    if (!span_is_none(rsm->after)) {
        *from = pubsub_page_position(l, rsm->after) + 1;
        if (*from > l->count)
            return false;
    }
    if (!span_is_none(rsm->before)) {
        *to = rsm->before.size ? pubsub_page_position(l, rsm->before) : l->count;
        if (rsm->before.size && *to == l->count)
            return false;
        *from = *to - *from > max ? *to - max : *from;
    }
    if (*to - *from > max)
        *to = *from + max;
    return true;
}

/* Adds an item and returns its payload size. */
static size_t pubsub_page_add(const struct xmpp_iq *iq, struct xml_node *pubsub,
                              const Store__ItemRow *row)
{
    pubsub_stanza_add_item(iq->arena, pubsub, arena_copy(iq->arena, span_text(row->id)),
                           arena_copy(iq->arena, span_of(row->payload.data, row->payload.len)));
    return row->payload.len;
}

static void pubsub_page_answer_part(struct xmpp_iq *iq, const struct pubsub_stanza *request,
                                    struct span node, const struct pubsub_page *l)
{
    struct xml_node *pubsub = pubsub_stanza_items(iq->arena, request->node);
    size_t from = 0, to = 0, size = 0;

    if (!pubsub_page_bounds(l, &request->rsm, &from, &to)) {
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
        return;
    }
    size_t end = from;
    for (; end < to && size < PUBSUB_PAGE_SIZE_MAX; end++) {
        READ_OWNED Store__ItemRow *row = NULL;
        if (read_item_at(xmpp_iq_view(iq), address_full(&iq->to), node, l->numbers[end],
                         &row) != 1)
            continue; /* deleted meanwhile */
        size += pubsub_page_add(iq, pubsub, row);
    }
    if (request->rsm.is_present || end < to) {
        const bool is_empty = end == from;
        const struct rsm_page page = {.first = is_empty ? SPAN_NONE : l->ids[from],
                                      .last = is_empty ? SPAN_NONE : l->ids[end - 1],
                                      .has_index = true,
                                      .index = from,
                                      .has_count = true,
                                      .count = l->count};
        rsm_add_page(iq->arena, pubsub, &page);
    }
    xmpp_iq_result(iq, pubsub);
}

static void pubsub_page_answer_ids(struct xmpp_iq *iq, const struct pubsub_stanza *request,
                                   struct span node)
{
    struct xml_node *pubsub = pubsub_stanza_items(iq->arena, request->node);
    size_t size = 0;

    for (size_t i = 0; i < request->item_count && size < PUBSUB_PAGE_SIZE_MAX; i++) {
        READ_OWNED Store__ItemRow *row = NULL;
        if (read_item(xmpp_iq_view(iq), address_full(&iq->to), node, request->items[i].id,
                      &row) != 1 ||
            read_wall_separates(xmpp_iq_view(iq), iq->requester, span_text(row->publisher)))
            continue;
        size += pubsub_page_add(iq, pubsub, row);
    }
    if (!pubsub->first_child->first_child) /* XEP-0060, 6.5.9.11 */
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
    else
        xmpp_iq_result(iq, pubsub);
}

void pubsub_page_answer(struct xmpp_iq *iq, const struct pubsub_stanza *request)
{
    struct pubsub_page listing = {.arena = iq->arena, .max = SIZE_MAX};
    const struct span photo = directory_profile_photo_node(
        xmpp_iq_view(iq), address_full(&iq->to), request->node, iq->requester);
    const struct span node = photo.size ? photo : request->node;

    if (request->item_count) {
        pubsub_page_answer_ids(iq, request, node);
        return;
    }
    if (request->has_max && !request->rsm.is_present)
        listing.max = request->max ? request->max : 1;
    int rc = 0;
    READ_EACH (read_item_list, it, xmpp_iq_view(iq), address_full(&iq->to), node, &rc)
        if (!read_wall_separates(xmpp_iq_view(iq), iq->requester,
                                 span_text(it.row->publisher)) &&
            !pubsub_page_row(&listing, it.number, it.row))
            break;
    if (rc < 0)
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    else
        pubsub_page_answer_part(iq, request, node, &listing);
}
