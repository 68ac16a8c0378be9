/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/muc/muc_owner.h"

#include "proto/auth/address.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

static int muc_owner_destroy(const struct xml_node *destroy, struct arena *arena,
                             struct muc_owner *owner,
                             enum stanza_error_condition *ret_condition)
{
    const struct span alternate = xml_node_attr(destroy, "jid");
    struct address a;

    owner->kind = MUC_OWNER_DESTROY;
    owner->reason = muc_reason(destroy, arena);
    owner->alternate = SPAN_NONE;
    if (alternate.size == 0)
        return 0;
    if (address_parse_in(alternate, arena, &a) < 0)
        return stanza_error_refuse(STANZA_ERROR_JID_MALFORMED, ret_condition);
    owner->alternate = address_bare(&a);
    return 0;
}

static int muc_owner_submit(const struct xml_node *form, struct arena *arena,
                            struct muc_owner *owner, enum stanza_error_condition *ret_condition)
{
    const struct span type = xml_node_attr(form, "type");

    owner->kind = span_is(type, "cancel") ? MUC_OWNER_CANCEL : MUC_OWNER_CONFIGURE;
    if (owner->kind == MUC_OWNER_CANCEL)
        return 0;
    if (!span_is(type, "submit"))
        return stanza_error_refuse(STANZA_ERROR_BAD_REQUEST, ret_condition);
    if (muc_config_parse(form, arena, &owner->config) < 0)
        return stanza_error_refuse(STANZA_ERROR_NOT_ACCEPTABLE, ret_condition);
    return 0;
}

int muc_owner_parse(const struct xml_node *payload, bool is_set, struct arena *arena,
                    struct muc_owner *ret_owner, enum stanza_error_condition *ret_condition)
{
    const struct xml_node *destroy = xml_node_child(payload, "destroy", XMPP_NS_MUC_OWNER);
    const struct xml_node *form = dataform_find(payload);
    struct muc_owner owner = {.kind = MUC_OWNER_FORM};
    int rc = 0;

    if (!xml_node_is(payload, "query", XMPP_NS_MUC_OWNER) || (is_set && !destroy && !form))
        return stanza_error_refuse(STANZA_ERROR_BAD_REQUEST, ret_condition);
    if (is_set)
        rc = destroy ? muc_owner_destroy(destroy, arena, &owner, ret_condition)
                     : muc_owner_submit(form, arena, &owner, ret_condition);
    if (rc == 0)
        *ret_owner = owner;
    return rc;
}

struct xml_node *muc_owner_form(struct arena *arena, const struct muc_config *config)
{
    struct xml_node *query = xml_node_new(arena, "query", XMPP_NS_MUC_OWNER);
    xml_node_add(query, muc_config_form(arena, config));
    return query;
}
