/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/pubsub_admin.h"

#include "base/util/err.h"
#include "proto/auth/address.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

enum { PUBSUB_ADMIN_AFFILIATIONS = PUBSUB_ADMIN_OWNER + 1 };
static const char *const pubsub_admin_affiliations[PUBSUB_ADMIN_AFFILIATIONS] = {
    "none", "outcast", "publish-only", "member", "publisher", "owner"};
static const char *const pubsub_admin_models[PUBSUB_ADMIN_MODEL_UNSET] = {
    "publishers", "subscribers", "open"};

/* ---- Lists ------------------------------------------------------------------------------ */

static int pubsub_admin_refuse(struct pubsub_stanza_refusal *ret_refusal,
                               enum stanza_error_condition condition, const char *detail)
{
    *ret_refusal = (struct pubsub_stanza_refusal){.condition = condition, .detail = detail};
    return ERR_PROTOCOL;
}

static int pubsub_admin_parse_entries(const struct xml_node *list, struct arena *arena,
                                      struct pubsub_admin *r,
                                      struct pubsub_stanza_refusal *ret_refusal)
{
    const char *name = r->is_affiliations ? "affiliation" : "subscription";
    const struct xml_node *n = xml_node_child(list, name, XMPP_NS_PUBSUB_OWNER);
    const size_t count = xml_node_child_count(list);

    if (count > PUBSUB_STANZA_ITEMS_MAX)
        return pubsub_admin_refuse(ret_refusal, STANZA_ERROR_POLICY_VIOLATION, NULL);
    r->entries = arena_zeroed(arena, (count + 1) * sizeof(r->entries[0]));
    for (; n; n = xml_node_next(n, name, XMPP_NS_PUBSUB_OWNER)) {
        const struct span value = xml_node_attr(n, name);
        const unsigned affiliation =
            dataform_choice(value, pubsub_admin_affiliations, PUBSUB_ADMIN_AFFILIATIONS);
        struct address jid;
        if (address_parse_in(xml_node_attr(n, "jid"), arena, &jid) < 0)
            return pubsub_admin_refuse(ret_refusal, STANZA_ERROR_BAD_REQUEST, "invalid-jid");
        if (span_is_none(value))
            continue; /* XEP-0060, 8.8.2.1 and 8.9.2.1: no change */
        if (r->is_affiliations ? affiliation == PUBSUB_ADMIN_AFFILIATIONS
                               : !span_is(value, "subscribed") && !span_is(value, "none"))
            return pubsub_admin_refuse(ret_refusal, STANZA_ERROR_NOT_ACCEPTABLE, NULL);
        r->entries[r->entry_count++] = (struct pubsub_admin_entry){
            .address = r->is_affiliations ? address_bare(&jid) : address_full(&jid),
            .affiliation = r->is_affiliations ? affiliation : PUBSUB_ADMIN_NONE,
            .is_subscribed = span_is(value, "subscribed")};
    }
    return 1;
}

int pubsub_admin_parse(const struct xml_node *payload, bool is_set, struct arena *arena,
                       struct pubsub_admin *ret_request,
                       struct pubsub_stanza_refusal *ret_refusal)
{
    const struct xml_node *list = xml_node_child(payload, NULL, NULL);

    if (!list || !span_equal(list->ns, payload->ns) ||
        (!span_is(list->name, "affiliations") && !span_is(list->name, "subscriptions")))
        return 0;
    *ret_request = (struct pubsub_admin){.is_of_owner = span_is(list->ns, XMPP_NS_PUBSUB_OWNER),
                                         .is_affiliations = span_is(list->name, "affiliations"),
                                         .node = xml_node_attr(list, "node")};
    if (ret_request->node.size > PUBSUB_STANZA_NAME_MAX ||
        (ret_request->is_of_owner && ret_request->node.size == 0))
        return pubsub_admin_refuse(ret_refusal, STANZA_ERROR_BAD_REQUEST, "nodeid-required");
    if (is_set && !ret_request->is_of_owner)
        return pubsub_admin_refuse(ret_refusal, STANZA_ERROR_BAD_REQUEST, NULL);
    return is_set ? pubsub_admin_parse_entries(list, arena, ret_request, ret_refusal) : 1;
}

struct xml_node *pubsub_admin_list(struct arena *arena, const struct pubsub_admin *request)
{
    const char *ns = request->is_of_owner ? XMPP_NS_PUBSUB_OWNER : XMPP_NS_PUBSUB;
    struct xml_node *pubsub = xml_node_new(arena, "pubsub", ns);

    xml_node_set(arena,
                 xml_node_add_new(arena, pubsub,
                                  request->is_affiliations ? "affiliations" : "subscriptions",
                                  ns),
                 "node", request->node);
    return pubsub;
}

void pubsub_admin_add(struct arena *arena, struct xml_node *pubsub,
                      const struct pubsub_admin_entry *entry)
{
    const char *name = entry->is_subscribed ? "subscription" : "affiliation";
    struct xml_node *n = xml_node_new_span(arena, span_text(name), pubsub->ns);

    if (entry->node.size)
        xml_node_set_copy(arena, n, "node", entry->node);
    if (entry->address.size)
        xml_node_set_copy(arena, n, "jid", entry->address);
    xml_node_set(arena, n, name,
                 span_text(entry->is_subscribed
                               ? "subscribed"
                               : pubsub_admin_affiliations[entry->affiliation]));
    xml_node_add(pubsub->first_child, n);
}

/* ---- Configuration ---------------------------------------------------------------------- */

bool pubsub_admin_parse_model(const struct xml_node *payload, struct arena *arena,
                              enum pubsub_admin_model *ret_model)
{
    const struct xml_node *parent = xml_node_child(payload, "configure", NULL);

    if (!parent)
        parent = xml_node_child(payload, "publish-options", XMPP_NS_PUBSUB);
    const struct xml_node *form = parent ? dataform_find(parent) : NULL;
    const struct span value =
        dataform_value(form ? dataform_field(form, "pubsub#publish_model") : NULL, arena);
    *ret_model = dataform_choice(value, pubsub_admin_models, PUBSUB_ADMIN_MODEL_UNSET);
    return span_is_none(value) || *ret_model != PUBSUB_ADMIN_MODEL_UNSET;
}

struct xml_node *pubsub_admin_configuration(struct arena *arena, struct span node,
                                            const struct pubsub_stanza_options *options,
                                            enum pubsub_admin_model model)
{
    static const char *const of_pep[] = {"pubsub#access_model", "pubsub#roster_groups_allowed",
                                         "pubsub#send_last_published_item"};
    static const char *const access[] = {"open", "whitelist"};
    static const char *const last[] = {"on_sub", "never"};
    struct xml_node *pubsub = pubsub_stanza_configuration(arena, node, options);
    struct xml_node *form = dataform_find(pubsub->first_child);

    for (size_t i = 0; i < COUNT_OF(of_pep); i++)
        xml_node_remove(form, dataform_field(form, of_pep[i]));
    dataform_add_choice(arena, form, "pubsub#access_model", access, 2,
                        options->access != PUBSUB_STANZA_OPEN);
    dataform_add_choice(arena, form, "pubsub#publish_model", pubsub_admin_models,
                        PUBSUB_ADMIN_MODEL_UNSET, model < PUBSUB_ADMIN_MODEL_UNSET ? model : 0);
    dataform_add_choice(arena, form, "pubsub#send_last_published_item", last, 2,
                        options->last == PUBSUB_STANZA_LAST_NEVER);
    return pubsub;
}
