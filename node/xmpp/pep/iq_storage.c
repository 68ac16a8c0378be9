/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pep/iq_storage.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "node/im/presence/pep_notify.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/pep/iq_bookmarks.h"
#include "node/xmpp/pep/pep_batch.h"
#include "node/xmpp/pep/user_avatar.h"
#include "node/xmpp/pep/user_vcard.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/bookmarks.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "proto/xmpp/ext/vcard.h"

static void storage_commit(struct xmpp_iq *iq, const struct pep_batch *steps)
{
    CLEANUP(strbuf_done) struct strbuf ticket = {0};

    xmpp_iq_ticket(iq, &ticket);
    pep_batch_commit(iq, steps, strbuf_span(&ticket), xmpp_iq_done);
}

static struct span storage_bytes(const struct xmpp_iq *iq, const struct xml_node *element)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};

    pubsub_stanza_format_payload(&bytes, element);
    return arena_copy(iq->arena, strbuf_span(&bytes));
}

/* ---- vCard ------------------------------------------------------------------------------ */

static void storage_vcard_set(struct xmpp_iq *iq, struct xml_node *vcard)
{
    const struct xml_node *supplied =
        user_vcard_supplied(xmpp_iq_view(iq), iq->requester, iq->requester, iq->arena);
    struct pep_batch steps = {.arena = iq->arena};

    user_avatar_take(xmpp_iq_view(iq), iq->requester, vcard, &steps);
    if (supplied)
        vcard_remove_supplied(vcard, supplied);
    pep_batch_hide(&steps, SPAN(PEP_BATCH_VCARD), SPAN(PEP_BATCH_VCARD_ID),
                   storage_bytes(iq, vcard));
    if (supplied)
        vcard_add_supplied(iq->arena, vcard, supplied);
    pep_batch_introduce(&steps, vcard);
    storage_commit(iq, &steps);
}

void iq_storage_vcard(struct xmpp_iq *iq, const struct xml_node *payload)
{
    const struct statedb_view *view = xmpp_iq_view(iq);
    const struct span owner = address_full(&iq->to);
    const bool is_set = iq->stanza->type == STANZA_SET;
    struct xml_node *vcard =
        is_set ? NULL : user_vcard_read(view, owner, iq->requester, false, iq->arena);

    if (vcard)
        xmpp_iq_result(iq, vcard);
    else if (is_set && span_equal(owner, iq->requester))
        storage_vcard_set(iq, xml_node_copy(iq->arena, payload));
    else if (is_set && pep_notify_is_trusted(view, owner, iq->requester))
        xmpp_iq_fail(iq, STANZA_ERROR_FORBIDDEN);
    else
        xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE); /* as for an unknown account */
}

/* ---- Private XML ------------------------------------------------------------------------- */

/* XEP-0049, 2.3: the element needs its own namespace, other than the reserved ones. */
static bool storage_is_private(const struct xml_node *element)
{
    return element->ns.size > 0 && element->ns.size + element->name.size <= 1000 &&
           !span_is(element->ns, XMPP_NS_PRIVATE) && !span_is(element->ns, XMPP_NS_CLIENT);
}

/* The stored element with this name and namespace, or an empty one if there is none. */
static struct xml_node *storage_private_find(const struct statedb_view *view, struct span user,
                                             const struct xml_node *element,
                                             struct arena *arena)
{
    struct xml_node *found = pep_batch_stored(view, user, SPAN(PEP_BATCH_PRIVATE),
                                              pep_batch_private_id(arena, element), arena);

    if (!found)
        found = xml_node_new_span(arena, element->name, element->ns);
    if (xml_node_is(found, "storage", BOOKMARKS_STORAGE))
        iq_bookmarks_show(view, user, arena, found);
    return found;
}

struct xml_node *iq_storage_bookmarks(const struct statedb_view *view, struct span user,
                                      struct arena *arena)
{
    return storage_private_find(view, user, xml_node_new(arena, "storage", BOOKMARKS_STORAGE),
                                arena);
}

static void storage_private_get(struct xmpp_iq *iq, const struct xml_node *element)
{
    struct xml_node *query = xml_node_new(iq->arena, "query", XMPP_NS_PRIVATE);

    xml_node_add(query,
                 storage_private_find(xmpp_iq_view(iq), iq->requester, element, iq->arena));
    xmpp_iq_result(iq, query);
}

void iq_storage_put(struct xmpp_iq *iq, struct xml_node *element, struct pep_batch *steps)
{
    if (xml_node_is(element, "storage", BOOKMARKS_STORAGE))
        iq_bookmarks_take(iq, element, steps);
    pep_batch_hide(steps, SPAN(PEP_BATCH_PRIVATE), pep_batch_private_id(iq->arena, element),
                   storage_bytes(iq, element));
}

void iq_storage_private(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct pep_batch steps = {.arena = iq->arena};
    const struct xml_node *element = xml_node_child(payload, NULL, NULL);
    const bool is_set = iq->stanza->type == STANZA_SET;

    if (!element || (!is_set && xml_node_next(element, NULL, NULL))) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    for (const struct xml_node *e = element; e; e = xml_node_next(e, NULL, NULL)) {
        if (!storage_is_private(e)) {
            xmpp_iq_fail(iq, STANZA_ERROR_NOT_ACCEPTABLE);
            return;
        }
        if (is_set)
            iq_storage_put(iq, xml_node_copy(iq->arena, e), &steps);
    }
    if (is_set)
        storage_commit(iq, &steps);
    else
        storage_private_get(iq, element);
}
