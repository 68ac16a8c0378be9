/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/muc/muc_register.h"

#include "proto/auth/address.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/muc/muc_presence.h"

#define MUC_REGISTER_TYPE XMPP_NS_MUC "#register"
#define MUC_REGISTER_VAR  "muc#register_roomnick"

/* The nick from the data form, or from the legacy fields of XEP-0077. */
static struct span muc_register_nick(const struct xml_node *query, const struct xml_node *form,
                                     struct arena *arena)
{
    const struct xml_node *old = xml_node_child(query, "nick", XMPP_NS_REGISTER);
    if (!old)
        old = xml_node_child(query, "username", XMPP_NS_REGISTER);
    if (form)
        return dataform_value(dataform_field(form, MUC_REGISTER_VAR), arena);
    return old ? xml_node_text(old, arena) : SPAN_NONE;
}

int muc_register_parse(const struct xml_node *payload, bool is_set, struct arena *arena,
                       struct muc_register *ret_register,
                       enum stanza_error_condition *ret_condition)
{
    const struct xml_node *form = dataform_find(payload);
    struct muc_register r = {.kind = MUC_REGISTER_FORM};
    struct address_part part;

    if (!xml_node_is(payload, "query", XMPP_NS_REGISTER))
        return stanza_error_refuse(STANZA_ERROR_BAD_REQUEST, ret_condition);
    if (is_set && xml_node_child(payload, "remove", XMPP_NS_REGISTER)) {
        r.kind = MUC_REGISTER_REMOVE;
    } else if (is_set && form && span_is(xml_node_attr(form, "type"), "cancel")) {
        r.kind = MUC_REGISTER_CANCEL;
    } else if (is_set) {
        const struct span nick = muc_register_nick(payload, form, arena);
        r.kind = MUC_REGISTER_NICK;
        if (span_is_none(nick)) /* 7.10: "does not include a valid nickname" */
            return stanza_error_refuse(STANZA_ERROR_BAD_REQUEST, ret_condition);
        if (address_resource(nick, &part, &r.nick) < 0 || !muc_presence_is_nick(r.nick))
            return stanza_error_refuse(STANZA_ERROR_JID_MALFORMED, ret_condition);
        r.nick = arena_copy(arena, r.nick);
    }
    *ret_register = r;
    return 0;
}

struct xml_node *muc_register_form(struct arena *arena, struct span nick)
{
    struct xml_node *query = xml_node_new(arena, "query", XMPP_NS_REGISTER);

    if (!span_is_none(nick)) {
        xml_node_add_new(arena, query, "registered", XMPP_NS_REGISTER);
        xml_node_add_leaf(arena, query, "username", nick);
        return query;
    }
    struct xml_node *form = dataform_new(arena, "form", MUC_REGISTER_TYPE);
    xml_node_add_leaf(arena, query, "instructions",
                      SPAN("Choose your nickname for this room."));
    xml_node_add(query, form);
    struct xml_node *field =
        dataform_add_field(arena, form, MUC_REGISTER_VAR, "text-single", SPAN_NONE);
    xml_node_set(arena, field, "label", SPAN("Room nickname"));
    xml_node_add_new(arena, field, "required", XMPP_NS_DATA);
    return query;
}
