/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_privacy.h"

#include <string.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/strbuf.h"
#include "node/im/core/im.h"
#include "node/xmpp/core/privacy_xml.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/read/read_privacy.h"
#include "replication/read/read_roster.h"

/* asked: NULL for the names of all lists. */
static void privacy_get(const struct xmpp_iq *iq, const Store__PrivacyList *asked)
{
    struct xml_node *query = xml_node_new(iq->arena, "query", XMPP_NS_PRIVACY);
    Store__PrivacyLists *lists = NULL;

    const int rc = read_privacy(xmpp_iq_view(iq), iq->requester, iq->arena, &lists);
    if (rc < 0) {
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
        return;
    }
    /* A mere block list may have been set under any name, and a client that does not find it
     * would replace it. */
    if (rc == 0 && asked && lists->n_lists > 0)
        lists->lists[0]->name = asked->name;
    const Store__PrivacyList *list =
        asked ? read_privacy_find(lists, asked->name)
              : read_privacy_active(lists, session_info_id(iq->xmpp->session));
    if (asked && !list) {
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
        return;
    }
    if (asked)
        privacy_xml_add_list(iq->arena, query, list);
    else if (list)
        privacy_xml_add_name(iq->arena, query, "active", list->name);
    if (!asked && lists->default_list[0])
        privacy_xml_add_name(iq->arena, query, "default", lists->default_list);
    for (size_t i = 0; !asked && i < lists->n_lists; i++)
        privacy_xml_add_name(iq->arena, query, "list", lists->lists[i]->name);
    xmpp_iq_result(iq, query);
}

static bool privacy_strike_groups(struct span contact, const Store__RosterRow *row, void *arg)
{
    (void)contact;
    for (size_t i = 0; i < row->n_groups; i++)
        (void)hashmap_remove(arg, span_text(row->groups[i]));
    return hashmap_count(arg) > 0;
}

/* Fails the request and returns false if the list blocks its owner or names an unknown group.
 */
static bool privacy_check(const struct xmpp_iq *iq, const Store__PrivacyList *list)
{
    struct hashmap groups = {0};
    bool blocks_self = false;

    for (size_t i = 0; i < list->n_items; i++) {
        Store__PrivacyItem *item = list->items[i];
        if (item->type == STORE__PRIVACY_ITEM__TYPE__GROUP)
            (void)hashmap_set(&groups, span_text(item->value), item);
        blocks_self =
            blocks_self || (read_privacy_is_block(item) &&
                            span_equal(address_bare_of(span_text(item->value)), iq->requester));
    }
    if (hashmap_count(&groups) > 0)
        (void)read_roster(xmpp_iq_view(iq), iq->requester, privacy_strike_groups, &groups);
    const bool is_valid = !blocks_self && hashmap_count(&groups) == 0;
    hashmap_done(&groups);
    if (!is_valid)
        xmpp_iq_fail(iq, blocks_self ? STANZA_ERROR_NOT_ALLOWED : STANZA_ERROR_ITEM_NOT_FOUND);
    return is_valid;
}

static void privacy_set(struct xmpp_iq *iq, unsigned kind, Store__PrivacyList *list)
{
    CLEANUP(strbuf_done) struct strbuf ticket = {0};
    Store__PrivacyChange change = STORE__PRIVACY_CHANGE__INIT;
    const struct session_block_change block = {.privacy = &change};

    change.kind = (Store__PrivacyChange__Kind)kind;
    change.list = list;
    if (!privacy_check(iq, list))
        return;
    xmpp_iq_ticket(iq, &ticket);
    session_block(iq->xmpp->session, iq->n, &block, strbuf_span(&ticket), xmpp_iq_done);
}

void iq_privacy_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    static const char *const elements[] = {"list", "default",
                                           "active"}; /* PrivacyChange.Kind */
    const struct xml_node *child = xml_node_child(payload, NULL, NULL);
    const bool is_get = iq->stanza->type == STANZA_GET;
    enum stanza_error_condition condition = STANZA_ERROR_BAD_REQUEST;
    unsigned kind = 0;

    session_want_privacy(iq->xmpp->session);
    if (is_get && !child) {
        privacy_get(iq, NULL);
        return;
    }
    while (child && kind < COUNT_OF(elements) &&
           !xml_node_is(child, elements[kind], XMPP_NS_PRIVACY))
        kind++;
    Store__PrivacyList *list = xml_node_child_count(payload) == 1 && kind < COUNT_OF(elements)
                                   ? privacy_xml_read(child, iq->arena, &condition)
                                   : NULL;
    if (!list || (kind == STORE__PRIVACY_CHANGE__KIND__PUT ? !list->name[0]
                                                           : is_get || list->n_items > 0))
        xmpp_iq_fail(iq, condition);
    else if (is_get)
        privacy_get(iq, list);
    else
        privacy_set(iq, kind, list);
}
