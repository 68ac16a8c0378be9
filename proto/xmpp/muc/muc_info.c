/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/muc/muc_info.h"

#include "base/util/decimal.h"
#include "proto/archive/room_changes.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/muc/channel_search.h"

static const struct disco_identity muc_info_identities[] = {{"conference", "text", "Rooms"}};
static const char *const muc_info_service_features[] = {
    XMPP_NS_MUC,         XMPP_NS_DISCO_INFO, XMPP_NS_DISCO_ITEMS, XMPP_NS_RSM,
    XMPP_NS_OCCUPANT_ID, XMPP_NS_VCARD,      CHANNEL_SEARCH_NS,   XMPP_NS_SEARCH,
};
const struct disco_entity muc_info_service = {muc_info_identities, 1, muc_info_service_features,
                                              COUNT_OF(muc_info_service_features)};

/* The features of every room. */
static const char *const muc_info_room_features[] = {
    XMPP_NS_MUC,
    XMPP_NS_MUC "#register",
    XMPP_NS_MUC "#request",
    XMPP_NS_MUC "#self-ping-optimization", /* XEP-0410, 3.3 */
    XMPP_NS_MUC "#stable_id",
    XMPP_NS_DISCO_INFO,
    XMPP_NS_DISCO_ITEMS,
    XMPP_NS_REGISTER,
    XMPP_NS_OCCUPANT_ID,
    XMPP_NS_MODERATE,
    XMPP_NS_SID,
    XMPP_NS_VCARD,
};

static void muc_info_feature(struct arena *arena, struct xml_node *query, const char *feature)
{
    xml_node_set(arena, xml_node_add_new(arena, query, "feature", XMPP_NS_DISCO_INFO), "var",
                 span_text(feature));
}

/* XEP-0045, 15.3.2: each option has one feature for on and one for off. */
static void muc_info_options(struct arena *arena, struct xml_node *query,
                             const struct muc_config *c)
{
    muc_info_feature(arena, query, c->is_public ? "muc_public" : "muc_hidden");
    muc_info_feature(arena, query, c->is_persistent ? "muc_persistent" : "muc_temporary");
    muc_info_feature(arena, query, c->is_members_only ? "muc_membersonly" : "muc_open");
    muc_info_feature(arena, query, c->is_moderated ? "muc_moderated" : "muc_unmoderated");
    muc_info_feature(arena, query,
                     c->shows_addresses ? "muc_nonanonymous" : "muc_semianonymous");
    muc_info_feature(arena, query, c->is_protected ? "muc_passwordprotected" : "muc_unsecured");
    if (c->is_archived) {
        muc_info_feature(arena, query, XMPP_NS_MAM);
        muc_info_feature(arena, query, XMPP_NS_MAM_EXTENDED);
        muc_info_feature(arena, query, XMPP_NS_FULLTEXT);
        muc_info_feature(arena, query, XMPP_NS_RETRACT);
        muc_info_feature(arena, query, XMPP_NS_TOMBSTONE);
    }
}

static struct xml_node *muc_info_form(struct arena *arena, const struct muc_info *info)
{
    const struct muc_config *c = info->config;
    struct xml_node *form = dataform_new(arena, "result", XMPP_NS_MUC "#roominfo");

    dataform_add_field(arena, form, "muc#roomconfig_roomname", "text-single", c->name);
    dataform_add_field(arena, form, "muc#roominfo_description", "text-single", c->description);
    dataform_add_field(arena, form, "muc#roominfo_lang", "text-single", c->lang);
    dataform_add_field(arena, form, "muc#roominfo_occupants", "text-single",
                       decimal_text(arena, info->occupant_count));
    dataform_add_field(arena, form, "muc#maxhistoryfetch", "text-single",
                       decimal_text(arena, info->history_max));
    if (!span_is_none(info->subject))
        dataform_add_field(arena, form, "muc#roominfo_subject", "text-single", info->subject);
    dataform_add_bool(arena, form, "muc#roominfo_subjectmod", c->can_change_subject);
    if (info->has_decisions)
        dataform_add_bool(arena, form, "muc#roomconfig_allowinvites", c->can_invite);
    if (c->limits_mentions)
        dataform_add_bool(arena, form, "{urn:presenced:muc:0}limit_mentions", true);
    if (info->avatar_count == 0)
        return form;
    struct xml_node *hashes =
        dataform_add_field(arena, form, "muc#roominfo_avatarhash", "text-multi", SPAN_NONE);
    for (size_t i = 0; i < info->avatar_count; i++)
        xml_node_add_leaf(arena, hashes, "value", span_text(info->avatar_hashes[i]));
    return form;
}

struct xml_node *muc_info_room(struct arena *arena, const struct muc_info *info)
{
    const struct disco_entity room = {muc_info_identities, 1, muc_info_room_features,
                                      COUNT_OF(muc_info_room_features)};
    struct xml_node *query = disco_info(arena, &room, SPAN_NONE);

    xml_node_set(arena, query->first_child, "name", info->name);
    muc_info_options(arena, query, info->config);
    if (info->has_decisions)
        muc_info_feature(arena, query, ROOM_CHANGES_NS);
    if (info->may_invite_guests) {
        muc_info_feature(arena, query, XMPP_NS_GUEST "#invite");
        muc_info_feature(arena, query, XMPP_NS_COMMANDS);
    }
    if (info->has_guests)
        muc_info_feature(arena, query, XMPP_NS_GUEST "#present");
    xml_node_add(query, muc_info_form(arena, info));
    return query;
}

void muc_info_add_cisco(struct arena *arena, struct xml_node *query, struct span node,
                        const struct muc_config *config)
{
    xml_node_set(arena, query, "node", node);
    if (config->is_persistent)
        muc_info_feature(arena, query, "http://www.jabber.com/schemas/muc#persistent");
}

struct xml_node *muc_info_nick(struct arena *arena, struct span nick)
{
    struct xml_node *query = xml_node_new(arena, "query", XMPP_NS_DISCO_INFO);

    xml_node_set(arena, query, "node", SPAN(MUC_INFO_NICK_NODE));
    if (!span_is_none(nick)) {
        struct xml_node *n = xml_node_add_new(arena, query, "identity", XMPP_NS_DISCO_INFO);
        xml_node_set(arena, n, "category", SPAN("conference"));
        xml_node_set(arena, n, "type", SPAN("text"));
        xml_node_set(arena, n, "name", nick);
    }
    return query;
}
