/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/muc/muc_search.h"

#include <inttypes.h>
#include <string.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/muc/muc_listing.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/muc/channel_search.h"
#include "replication/read/read_peer.h"
#include "replication/read/routing.h"

enum muc_search_type { MUC_SEARCH_ALL, MUC_SEARCH_PERSISTENT, MUC_SEARCH_AD_HOC };

struct muc_search_hit {
    struct span key; /* sort key of the query; also the item's RSM id */
    struct channel_search_item item;
};

struct muc_search {
    struct xmpp_iq *iq;
    struct channel_search query;
    enum muc_search_type type;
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
    item.address_words = item.name_words = item.description_words = SPAN_NONE;
    memmove(&s->hits[place + 1], &s->hits[place], (s->count - place) * sizeof(s->hits[0]));
    s->hits[place] = (struct muc_search_hit){arena_copy(arena, strbuf_span(&key)), item};
    if (s->count < s->max)
        s->count++;
}

static bool muc_search_local(const struct muc_listing_room *room, void *arg)
{
    struct muc_search *s = arg;

    if (s->type != (room->is_persistent ? MUC_SEARCH_AD_HOC : MUC_SEARCH_PERSISTENT))
        muc_search_offer(s, room->item);
    return true;
}

static bool muc_search_remote(uint64_t peer, const Peering__DirectoryEntry *entry, void *arg)
{
    struct muc_search *s = arg;
    const struct span room = span_text(entry->address);
    (void)peer;

    /* A peer's directory does not say whether a room is persistent, and most are. */
    if (!entry->is_hidden && s->type != MUC_SEARCH_AD_HOC &&
        span_equal(routing_domain(room), s->iq->to.domain))
        muc_search_offer(s, (struct channel_search_item){
                                .address = room,
                                .name = span_text(entry->person ? entry->person->name : ""),
                                .description = SPAN(""),
                                .language = SPAN("")});
    return true;
}

/* Fills in the hits. Fails the request and returns false if the rooms cannot be read. */
static bool muc_search_run(struct muc_search *s)
{
    struct xmpp_iq *iq = s->iq;
    const struct rsm *rsm = &s->query.rsm;

    s->max = rsm->has_max && rsm->max < MUC_SEARCH_PAGE_MAX ? rsm->max : MUC_SEARCH_PAGE_MAX;
    if (muc_listing_each(xmpp_iq_view(iq), iq->requester, SPAN_NONE, muc_search_local, s) < 0) {
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
        return false;
    }
    read_peer_entries(xmpp_iq_view(iq), PEERING__DIRECTORY_ENTRY__KIND__ROOM, SPAN(""),
                      muc_search_remote, s);
    return true;
}

static void muc_search_answer(struct muc_search *s)
{
    struct xmpp_iq *iq = s->iq;
    struct xml_node *result = xml_node_new(iq->arena, "result", CHANNEL_SEARCH_NS);

    if (!muc_search_run(s))
        return;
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

/* ---- XEP-0055 --------------------------------------------------------------------------- */

static const char *const muc_search_types[] = {"all", "persistent", "ad-hoc"};

static void muc_search_add_row(struct arena *arena, struct xml_node *form, const char *element,
                               struct span address, struct span name)
{
    struct xml_node *row = xml_node_add_new(arena, form, element, XMPP_NS_DATA);
    dataform_add_field(arena, row, "jid", address.size ? NULL : "jid-single", address);
    dataform_add_field(arena, row, "room-name", address.size ? NULL : "text-single", name);
}

void muc_search_handle_form(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct arena *arena = iq->arena;
    const bool is_get = iq->stanza->type == STANZA_GET;
    const struct xml_node *given = dataform_find(payload);
    const struct span type =
        given ? dataform_value(dataform_field(given, "room-type"), arena) : SPAN_NONE;
    const unsigned choice =
        type.size ? dataform_choice(type, muc_search_types, COUNT_OF(muc_search_types)) : 0;
    struct xml_node *query = xml_node_new(arena, "query", XMPP_NS_SEARCH);
    struct xml_node *form = dataform_new(arena, is_get ? "form" : "result", XMPP_NS_SEARCH);

    xml_node_add(query, form);
    if (!span_is_none(iq->to.local)) {
        xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE);
        return;
    }
    if (is_get) {
        dataform_add_choice(arena, form, "room-type", muc_search_types,
                            COUNT_OF(muc_search_types), MUC_SEARCH_ALL);
        dataform_add_field(arena, form, "room-name", "text-single", SPAN_NONE);
        xmpp_iq_result(iq, query);
        return;
    }
    if (!given || choice == COUNT_OF(muc_search_types)) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    struct muc_search *s = arena_zeroed(arena, sizeof(*s));
    const struct span name = dataform_value(dataform_field(given, "room-name"), arena);
    s->iq = iq;
    s->type = (enum muc_search_type)choice;
    s->query.wants_rooms = s->query.in_name = s->query.in_address = true;
    if (name.size)
        search_words_add(&s->query.terms, name, arena);
    if (!muc_search_run(s))
        return;
    muc_search_add_row(arena, form, "reported", SPAN_NONE, SPAN_NONE);
    for (size_t i = 0; i < s->count; i++)
        muc_search_add_row(arena, form, "item", s->hits[i].item.address, s->hits[i].item.name);
    xmpp_iq_result(iq, query);
}
