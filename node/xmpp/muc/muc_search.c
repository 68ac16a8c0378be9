/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/muc/muc_search.h"

#include <inttypes.h>
#include <string.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "proto/xmpp/muc/channel_search.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_room.h"
#include "replication/read/routing.h"

struct muc_search_hit {
    struct span key; /* sort key of the query; also the item's RSM id */
    struct channel_search_item item;
};

struct muc_search {
    struct xmpp_iq *iq;
    struct channel_search query;
    struct muc_search_hit hits[MUC_SEARCH_PAGE_MAX + 1]; /* the page so far, sorted */
    size_t count, max;
    uint64_t total, skipped; /* all matches; those up to `after` */
};

static void muc_search_offer(struct muc_search *s, struct channel_search_item item)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct arena *arena = s->iq->arena;

    if (!channel_search_matches(&s->query, &item))
        return;
    if (s->query.is_by_users)
        strbuf_printf(&key, "%010" PRIu32 " ", UINT32_MAX - item.users);
    strbuf_add(&key, item.address);
    s->total++;
    if (s->query.rsm.after.size && span_compare(strbuf_span(&key), s->query.rsm.after) <= 0) {
        s->skipped++;
        return;
    }
    size_t place = s->count;
    while (place > 0 && span_compare(strbuf_span(&key), s->hits[place - 1].key) < 0)
        place--;
    if (place == s->max)
        return;
    item.address = arena_copy(arena, item.address);
    item.name = arena_copy(arena, item.name);
    item.description = arena_copy(arena, item.description);
    item.language = arena_copy(arena, item.language);
    memmove(&s->hits[place + 1], &s->hits[place], (s->count - place) * sizeof(s->hits[0]));
    s->hits[place] = (struct muc_search_hit){arena_copy(arena, strbuf_span(&key)), item};
    if (s->count < s->max)
        s->count++;
}

static bool muc_search_local(struct span room, const Store__RoomRow *row, void *arg)
{
    const Store__RoomConfig *c = row->config;
    const struct xmpp_iq *iq = ((const struct muc_search *)arg)->iq;

    if (read_room_is_listed_for(xmpp_iq_view(iq), room, row, iq->requester))
        muc_search_offer(
            arg, (struct channel_search_item){.address = room,
                                              .name = span_text(c->name),
                                              .description = span_text(c->description),
                                              .language = span_text(c->lang),
                                              .has_details = true,
                                              .users = row->occupant_count,
                                              .is_open = !c->is_members_only && !c->password[0],
                                              .is_anonymous = !c->is_open});
    return true;
}

static bool muc_search_remote(uint64_t peer, const Peering__DirectoryEntry *entry, void *arg)
{
    struct muc_search *s = arg;
    const struct span room = span_text(entry->address);
    (void)peer;

    if (!entry->is_hidden && span_equal(routing_domain(room), s->iq->to.domain))
        muc_search_offer(s, (struct channel_search_item){
                                .address = room,
                                .name = span_text(entry->person ? entry->person->name : ""),
                                .description = SPAN(""),
                                .language = SPAN("")});
    return true;
}

static void muc_search_answer(struct muc_search *s)
{
    struct xmpp_iq *iq = s->iq;
    const struct rsm *rsm = &s->query.rsm;
    struct xml_node *result = xml_node_new(iq->arena, "result", CHANNEL_SEARCH_NS);

    s->max = rsm->has_max && rsm->max < MUC_SEARCH_PAGE_MAX ? rsm->max : MUC_SEARCH_PAGE_MAX;
    if (read_room_page(xmpp_iq_view(iq), SPAN_NONE, SIZE_MAX, muc_search_local, s) < 0) {
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
        return;
    }
    read_peer_entries(xmpp_iq_view(iq), PEERING__DIRECTORY_ENTRY__KIND__ROOM, SPAN(""),
                      muc_search_remote, s);
    for (size_t i = 0; i < s->count; i++)
        channel_search_add(iq->arena, result, &s->hits[i].item);
    rsm_add_page(iq->arena, result,
                 &(struct rsm_page){.first = s->count ? s->hits[0].key : SPAN_NONE,
                                    .last = s->count ? s->hits[s->count - 1].key : SPAN_NONE,
                                    .has_index = true,
                                    .index = s->skipped,
                                    .has_count = true,
                                    .count = s->total});
    xmpp_iq_result(iq, result);
}

void muc_search_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct muc_search *s = arena_zeroed(iq->arena, sizeof(*s));
    struct xml_node *error = channel_search_parse(payload, iq->arena, &s->query);

    s->iq = iq;
    if (!span_is_none(iq->to.local))
        xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE);
    else if (error)
        xmpp_iq_fail_with(iq, error);
    else if (s->query.is_form_request)
        xmpp_iq_result(iq, channel_search_form(iq->arena));
    else if (!span_is_none(s->query.rsm.before) || s->query.rsm.has_index) /* XEP-0059, 2.4 */
        xmpp_iq_fail(iq, STANZA_ERROR_FEATURE_NOT_IMPLEMENTED);
    else
        muc_search_answer(s);
}
