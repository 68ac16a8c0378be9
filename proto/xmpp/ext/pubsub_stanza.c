/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/pubsub_stanza.h"

#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/utf8.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

#define PUBSUB_NODE_CONFIG XMPP_NS_PUBSUB "#node_config"

static int pubsub_refuse(struct pubsub_stanza_refusal *ret_refusal,
                         enum stanza_error_condition condition, const char *detail)
{
    *ret_refusal = (struct pubsub_stanza_refusal){.condition = condition, .detail = detail};
    return ERR_PROTOCOL;
}

static int pubsub_refuse_feature(struct pubsub_stanza_refusal *ret_refusal, const char *feature)
{
    *ret_refusal =
        (struct pubsub_stanza_refusal){.condition = STANZA_ERROR_FEATURE_NOT_IMPLEMENTED,
                                       .detail = "unsupported",
                                       .feature = feature};
    return ERR_PROTOCOL;
}

/* ---- Options ---------------------------------------------------------------------------- */

static const char *const pubsub_access_names[] = {
    [PUBSUB_STANZA_PRESENCE] = "presence",
    [PUBSUB_STANZA_OPEN] = "open",
    [PUBSUB_STANZA_ROSTER] = "roster",
    [PUBSUB_STANZA_WHITELIST] = "whitelist",
};
static const char *const pubsub_last_names[] = {
    [PUBSUB_STANZA_LAST_ON_PRESENCE] = "on_sub_and_presence",
    [PUBSUB_STANZA_LAST_NEVER] = "never",
    [PUBSUB_STANZA_LAST_ON_SUBSCRIBE] = "on_sub",
};
enum {
    PUBSUB_ACCESS_COUNT = COUNT_OF(pubsub_access_names),
    PUBSUB_LAST_COUNT = COUNT_OF(pubsub_last_names),
};

/* State for parsing a form into options. */
struct pubsub_form {
    const struct xml_node *form;
    struct arena *arena;
    struct pubsub_stanza_options *options;
    bool is_bad;
};

/* Gets a field's value and marks it as present. Returns false if the form lacks it. */
static bool pubsub_field(const struct pubsub_form *f, const char *var,
                         enum pubsub_stanza_field field, struct span *ret_value)
{
    *ret_value = dataform_value(dataform_field(f->form, var), f->arena);
    if (span_is_none(*ret_value))
        return false;
    f->options->fields |= field;
    return true;
}

static unsigned pubsub_word(struct pubsub_form *f, struct span value, const char *const *words,
                            unsigned count)
{
    const unsigned word = dataform_choice(value, words, count);
    f->is_bad |= word == count;
    return word < count ? word : 0;
}

static bool pubsub_bool(struct pubsub_form *f, struct span value)
{
    bool is_true = false;
    f->is_bad |= !dataform_bool(value, &is_true);
    return is_true;
}

static uint32_t pubsub_count(struct pubsub_form *f, struct span value)
{
    uint32_t count = 0;
    if (span_is(value, "max"))
        return UINT32_MAX;
    if (decimal_u32(value, &count) < 0 || count == 0)
        f->is_bad = true;
    return count == 1 ? 0 : count;
}

static void pubsub_groups(struct pubsub_form *f)
{
    const struct xml_node *field = dataform_field(f->form, "pubsub#roster_groups_allowed");
    const struct xml_node *value = field ? xml_node_child(field, "value", XMPP_NS_DATA) : NULL;
    const size_t count = field ? dataform_value_count(field) : 0;

    if (!field)
        return;
    f->options->fields |= PUBSUB_STANZA_HAS_GROUPS;
    if (count > PUBSUB_STANZA_GROUPS_MAX) {
        f->is_bad = true;
        return;
    }
    f->options->groups = arena_zeroed(f->arena, (count + 1) * sizeof(struct span));
    for (; value; value = xml_node_next(value, "value", XMPP_NS_DATA))
        f->options->groups[f->options->group_count++] = xml_node_text(value, f->arena);
}

/* The options of XEP-0060, 16.4.4 that change a node's behavior, with the values that describe
 * every node. */
static const struct dataform_fixed pubsub_fixed[] = {
    {"pubsub#deliver_notifications", "1 true "},
    {"pubsub#subscribe", "1 true "},
    {"pubsub#notify_sub", "0 false "},
    {"pubsub#purge_offline", "0 false "},
    {"pubsub#tempsub", "0 false "},
    {"pubsub#notification_type", "headline "},
    {"pubsub#item_expire", "max 0 "},
    {"pubsub#node_type", "leaf "},
    {"pubsub#collection", ""},
    {"pubsub#children", ""},
    {"pubsub#body_xslt", ""},
    {"pubsub#dataform_xslt", ""},
};
enum { PUBSUB_FIXED_COUNT = COUNT_OF(pubsub_fixed) };

/* Ignores unknown fields. Returns false for an invalid value. */
static bool pubsub_options_read(const struct xml_node *form, struct arena *arena,
                                struct pubsub_stanza_options *o)
{
    struct pubsub_form f = {.form = form, .arena = arena, .options = o};
    struct span value;

    if (pubsub_field(&f, "pubsub#access_model", PUBSUB_STANZA_HAS_ACCESS, &value))
        o->access = (enum pubsub_stanza_access)pubsub_word(&f, value, pubsub_access_names,
                                                           PUBSUB_ACCESS_COUNT);
    if (pubsub_field(&f, "pubsub#send_last_published_item", PUBSUB_STANZA_HAS_LAST, &value))
        o->last = (enum pubsub_stanza_last)pubsub_word(&f, value, pubsub_last_names,
                                                       PUBSUB_LAST_COUNT);
    if (pubsub_field(&f, "pubsub#max_items", PUBSUB_STANZA_HAS_ITEMS_MAX, &value))
        o->items_max = pubsub_count(&f, value);
    if (pubsub_field(&f, "pubsub#persist_items", PUBSUB_STANZA_HAS_VOLATILE, &value))
        o->is_volatile = !pubsub_bool(&f, value);
    if (pubsub_field(&f, "pubsub#notify_retract", PUBSUB_STANZA_HAS_RETRACT, &value))
        o->is_retract_quiet = !pubsub_bool(&f, value);
    if (pubsub_field(&f, "pubsub#notify_delete", PUBSUB_STANZA_HAS_DELETE, &value))
        o->is_delete_quiet = !pubsub_bool(&f, value);
    if (pubsub_field(&f, "pubsub#notify_config", PUBSUB_STANZA_HAS_CONFIGURE, &value))
        o->is_configure_notified = pubsub_bool(&f, value);
    if (pubsub_field(&f, "pubsub#title", PUBSUB_STANZA_HAS_TITLE, &value))
        o->title = utf8_cut(value, PUBSUB_STANZA_NAME_MAX);
    if (pubsub_field(&f, "pubsub#type", PUBSUB_STANZA_HAS_TYPE, &value))
        o->type = utf8_cut(value, PUBSUB_STANZA_NAME_MAX);
    if (pubsub_field(&f, "pubsub#deliver_payloads", PUBSUB_STANZA_HAS_PAYLOADS, &value))
        o->omits_payloads = !pubsub_bool(&f, value);
    pubsub_groups(&f);
    o->is_unsupported = !dataform_keeps_fixed(form, pubsub_fixed, PUBSUB_FIXED_COUNT, arena);
    value = dataform_value(dataform_field(form, "pubsub#publish_model"), arena);
    o->has_other_publishers = value.size && !span_is(value, "publishers");
    return !f.is_bad;
}

/* Parses the form inside parent, if both exist. */
static int pubsub_options_parse(const struct xml_node *parent, struct arena *arena,
                                struct pubsub_stanza_options *ret_options,
                                struct pubsub_stanza_refusal *ret_refusal)
{
    const struct xml_node *form = parent ? dataform_find(parent) : NULL;

    if (form && !pubsub_options_read(form, arena, ret_options))
        return pubsub_refuse(ret_refusal, STANZA_ERROR_NOT_ACCEPTABLE, NULL);
    return 0;
}

static struct span pubsub_count_text(struct arena *arena, uint32_t items_max)
{
    return items_max == UINT32_MAX ? SPAN("max")
                                   : decimal_text(arena, items_max ? items_max : 1);
}

struct xml_node *pubsub_stanza_configuration(struct arena *arena, struct span node,
                                             const struct pubsub_stanza_options *o)
{
    struct xml_node *pubsub = xml_node_new(arena, "pubsub", XMPP_NS_PUBSUB_OWNER);
    struct xml_node *inner = xml_node_add_new(
        arena, pubsub, span_is_none(node) ? "default" : "configure", XMPP_NS_PUBSUB_OWNER);
    struct xml_node *form = dataform_new(arena, "form", PUBSUB_NODE_CONFIG);

    xml_node_set(arena, inner, "node", node);
    xml_node_add(inner, form);
    dataform_add_field(arena, form, "pubsub#title", "text-single", o->title);
    dataform_add_field(arena, form, "pubsub#type", "text-single", o->type);
    dataform_add_choice(arena, form, "pubsub#access_model", pubsub_access_names,
                        PUBSUB_ACCESS_COUNT, o->access);
    struct xml_node *groups = dataform_add_field(arena, form, "pubsub#roster_groups_allowed",
                                                 "list-multi", SPAN_NONE);
    for (size_t i = 0; i < o->group_count; i++)
        xml_node_add_leaf(arena, groups, "value", o->groups[i]);
    for (size_t i = 0; i < o->group_count; i++)
        dataform_add_option(arena, groups, o->groups[i]);
    dataform_add_choice(arena, form, "pubsub#send_last_published_item", pubsub_last_names,
                        PUBSUB_LAST_COUNT, o->last);
    dataform_add_field(arena, form, "pubsub#max_items", "text-single",
                       pubsub_count_text(arena, o->items_max));
    dataform_add_bool(arena, form, "pubsub#persist_items", !o->is_volatile);
    dataform_add_bool(arena, form, "pubsub#deliver_payloads", !o->omits_payloads);
    dataform_add_bool(arena, form, "pubsub#notify_retract", !o->is_retract_quiet);
    dataform_add_bool(arena, form, "pubsub#notify_delete", !o->is_delete_quiet);
    dataform_add_bool(arena, form, "pubsub#notify_config", o->is_configure_notified);
    return pubsub;
}

/* ---- Requests --------------------------------------------------------------------------- */

/* State for parsing a request. */
struct pubsub_reading {
    const struct xml_node *payload; /* <pubsub/> */
    const struct xml_node *inner;   /* its first child */
    struct arena *arena;
    struct pubsub_stanza *request;
    struct pubsub_stanza_refusal *refusal;
};

static int pubsub_payload_check(const struct pubsub_reading *r, const struct xml_node *item)
{
    const size_t count = xml_node_child_count(item);

    if (count == 1)
        return 0;
    return pubsub_refuse(r->refusal, STANZA_ERROR_BAD_REQUEST,
                         count == 0 ? "payload-required" : "invalid-payload");
}

static int pubsub_items_parse(struct pubsub_reading *r, bool has_payload)
{
    struct pubsub_stanza *request = r->request;
    const char *ns = span_is(r->inner->ns, XMPP_NS_PUBSUB) ? XMPP_NS_PUBSUB : NULL;
    const struct xml_node *item = xml_node_child(r->inner, "item", ns);

    if (xml_node_child_count(r->inner) > PUBSUB_STANZA_ITEMS_MAX)
        return pubsub_refuse(r->refusal, STANZA_ERROR_NOT_ALLOWED, "max-items-exceeded");
    request->items = arena_zeroed(r->arena, (xml_node_child_count(r->inner) + 1) *
                                                sizeof(request->items[0]));
    for (; item; item = xml_node_next(item, "item", ns)) {
        const struct span id = xml_node_attr(item, "id");
        const int rc = has_payload ? pubsub_payload_check(r, item) : 0;
        if (rc < 0)
            return rc;
        if (id.size > PUBSUB_STANZA_NAME_MAX || (!has_payload && id.size == 0))
            return pubsub_refuse(r->refusal, STANZA_ERROR_BAD_REQUEST, "item-required");
        request->items[request->item_count++] = (struct pubsub_stanza_item){
            .id = id.size ? id : SPAN_NONE,
            .payload = has_payload ? xml_node_child(item, NULL, NULL) : NULL};
    }
    return 0;
}

static int pubsub_publish_parse(struct pubsub_reading *r)
{
    const int rc = pubsub_items_parse(r, true);

    if (rc < 0)
        return rc;
    return pubsub_options_parse(xml_node_child(r->payload, "publish-options", XMPP_NS_PUBSUB),
                                r->arena, &r->request->options, r->refusal);
}

static int pubsub_retract_parse(struct pubsub_reading *r)
{
    const struct span notify = xml_node_attr(r->inner, "notify");
    const int rc = pubsub_items_parse(r, false);

    if (rc < 0)
        return rc;
    if (r->request->item_count == 0)
        return pubsub_refuse(r->refusal, STANZA_ERROR_BAD_REQUEST, "item-required");
    r->request->is_notified = span_is(notify, "1") || span_is(notify, "true");
    return 0;
}

static int pubsub_get_parse(struct pubsub_reading *r)
{
    const struct span max = xml_node_attr(r->inner, "max_items");
    const int rc = pubsub_items_parse(r, false);

    if (rc < 0)
        return rc;
    r->request->has_max = !span_is_none(max);
    if ((r->request->has_max && decimal_u32(max, &r->request->max) < 0) ||
        rsm_parse(r->payload, r->arena, &r->request->rsm) < 0)
        return pubsub_refuse(r->refusal, STANZA_ERROR_BAD_REQUEST, NULL);
    return 0;
}

static int pubsub_create_parse(struct pubsub_reading *r)
{
    return pubsub_options_parse(xml_node_child(r->payload, "configure", XMPP_NS_PUBSUB),
                                r->arena, &r->request->options, r->refusal);
}

static int pubsub_configure_parse(struct pubsub_reading *r)
{
    const struct xml_node *form = dataform_find(r->inner);

    if (!form)
        return pubsub_refuse(r->refusal, STANZA_ERROR_BAD_REQUEST, NULL);
    if (span_is(xml_node_attr(form, "type"), "cancel")) {
        r->request->kind = PUBSUB_STANZA_CANCEL;
        return 0;
    }
    return pubsub_options_parse(r->inner, r->arena, &r->request->options, r->refusal);
}

static int pubsub_subscribe_parse(struct pubsub_reading *r)
{
    r->request->subscriber = xml_node_attr(r->inner, "jid");
    if (r->request->subscriber.size == 0)
        return pubsub_refuse(r->refusal, STANZA_ERROR_BAD_REQUEST, "jid-required");
    return 0;
}

static const struct pubsub_form_of_request {
    const char *name, *ns;
    bool is_set;
    enum pubsub_stanza_kind kind;
    int (*parse)(struct pubsub_reading *r); /* NULL: only the node name is needed */
} pubsub_requests[] = {
    {"publish", XMPP_NS_PUBSUB, true, PUBSUB_STANZA_PUBLISH, pubsub_publish_parse},
    {"retract", XMPP_NS_PUBSUB, true, PUBSUB_STANZA_RETRACT, pubsub_retract_parse},
    {"items", XMPP_NS_PUBSUB, false, PUBSUB_STANZA_ITEMS, pubsub_get_parse},
    {"create", XMPP_NS_PUBSUB, true, PUBSUB_STANZA_CREATE, pubsub_create_parse},
    {"subscribe", XMPP_NS_PUBSUB, true, PUBSUB_STANZA_SUBSCRIBE, pubsub_subscribe_parse},
    {"unsubscribe", XMPP_NS_PUBSUB, true, PUBSUB_STANZA_UNSUBSCRIBE, pubsub_subscribe_parse},
    {"default", XMPP_NS_PUBSUB_OWNER, false, PUBSUB_STANZA_DEFAULTS, NULL},
    {"configure", XMPP_NS_PUBSUB_OWNER, false, PUBSUB_STANZA_OPTIONS, NULL},
    {"configure", XMPP_NS_PUBSUB_OWNER, true, PUBSUB_STANZA_CONFIGURE, pubsub_configure_parse},
    {"delete", XMPP_NS_PUBSUB_OWNER, true, PUBSUB_STANZA_DELETE, NULL},
    {"purge", XMPP_NS_PUBSUB_OWNER, true, PUBSUB_STANZA_PURGE, NULL},
};

/* XEP-0060 requests that PEP nodes do not support, with the feature to name in the error. */
static const struct {
    const char *name, *ns, *feature;
} pubsub_unsupported[] = {
    {"options", XMPP_NS_PUBSUB, "subscription-options"},
    {"subscriptions", XMPP_NS_PUBSUB, "retrieve-subscriptions"},
    {"affiliations", XMPP_NS_PUBSUB, "retrieve-affiliations"},
    {"subscriptions", XMPP_NS_PUBSUB_OWNER, "manage-subscriptions"},
    {"affiliations", XMPP_NS_PUBSUB_OWNER, "modify-affiliations"},
};

static int pubsub_refuse_unknown(const struct pubsub_reading *r)
{
    for (size_t i = 0; i < COUNT_OF(pubsub_unsupported); i++)
        if (xml_node_is(r->inner, pubsub_unsupported[i].name, pubsub_unsupported[i].ns))
            return pubsub_refuse_feature(r->refusal, pubsub_unsupported[i].feature);
    return pubsub_refuse(r->refusal, STANZA_ERROR_BAD_REQUEST, NULL);
}

int pubsub_stanza_parse(const struct xml_node *payload, bool is_set, struct arena *arena,
                        struct pubsub_stanza *ret_request,
                        struct pubsub_stanza_refusal *ret_refusal)
{
    struct pubsub_stanza request = {0};
    struct pubsub_reading r = {.payload = payload,
                               .inner = xml_node_child(payload, NULL, NULL),
                               .arena = arena,
                               .request = &request,
                               .refusal = ret_refusal};
    const struct pubsub_form_of_request *found = NULL;

    if (!r.inner || !span_equal(r.inner->ns, payload->ns))
        return pubsub_refuse(ret_refusal, STANZA_ERROR_BAD_REQUEST, NULL);
    for (size_t i = 0; i < COUNT_OF(pubsub_requests); i++)
        if (pubsub_requests[i].is_set == is_set &&
            xml_node_is(r.inner, pubsub_requests[i].name, pubsub_requests[i].ns))
            found = &pubsub_requests[i];
    if (!found)
        return pubsub_refuse_unknown(&r);
    request.kind = found->kind;
    request.node = xml_node_attr(r.inner, "node");
    if (found->kind != PUBSUB_STANZA_DEFAULTS &&
        (request.node.size == 0 || request.node.size > PUBSUB_STANZA_NAME_MAX))
        return pubsub_refuse(ret_refusal, STANZA_ERROR_BAD_REQUEST, "nodeid-required");
    const int rc = found->parse ? found->parse(&r) : 0;
    if (rc == 0)
        *ret_request = request;
    return rc;
}

struct xml_node *pubsub_stanza_error(struct arena *arena,
                                     const struct pubsub_stanza_refusal *refusal)
{
    struct xml_node *error = stanza_error_node(arena, refusal->condition, NULL);

    if (refusal->detail) {
        struct xml_node *detail =
            xml_node_add_new(arena, error, refusal->detail, XMPP_NS_PUBSUB_ERRORS);
        xml_node_set(arena, detail, "feature", span_text(refusal->feature));
    }
    return error;
}

/* ---- Responses and events ---------------------------------------------------------------- */

void pubsub_stanza_format_payload(struct strbuf *out, const struct xml_node *payload)
{
    /* The default namespace is an impossible one, so the element always declares its own. */
    xml_writer_node(out, payload, SPAN("\1"));
}

static void pubsub_add_item(struct arena *arena, struct xml_node *items, const char *name,
                            struct span id, struct span payload)
{
    struct xml_node *item = xml_node_new_span(arena, span_text(name), items->ns);

    if (payload.size == 0 && span_is(id, PUBSUB_STANZA_NO_ITEM))
        return;
    xml_node_set(arena, item, "id", id);
    if (!span_is_none(payload))
        xml_node_add_raw(arena, item, payload);
    xml_node_add(items, item);
}

struct xml_node *pubsub_stanza_items(struct arena *arena, struct span node)
{
    struct xml_node *pubsub = xml_node_new(arena, "pubsub", XMPP_NS_PUBSUB);
    xml_node_set(arena, xml_node_add_new(arena, pubsub, "items", XMPP_NS_PUBSUB), "node", node);
    return pubsub;
}

void pubsub_stanza_add_item(struct arena *arena, struct xml_node *pubsub, struct span id,
                            struct span payload)
{
    pubsub_add_item(arena, pubsub->first_child, "item", id, payload);
}

struct xml_node *pubsub_stanza_published(struct arena *arena, struct span node, struct span id)
{
    struct xml_node *pubsub = xml_node_new(arena, "pubsub", XMPP_NS_PUBSUB);
    struct xml_node *publish = xml_node_add_new(arena, pubsub, "publish", XMPP_NS_PUBSUB);
    xml_node_set(arena, publish, "node", node);
    pubsub_add_item(arena, publish, "item", id, SPAN_NONE);
    return pubsub;
}

struct xml_node *pubsub_stanza_created(struct arena *arena, struct span node)
{
    struct xml_node *pubsub = xml_node_new(arena, "pubsub", XMPP_NS_PUBSUB);
    xml_node_set(arena, xml_node_add_new(arena, pubsub, "create", XMPP_NS_PUBSUB), "node",
                 node);
    return pubsub;
}

struct xml_node *pubsub_stanza_subscription(struct arena *arena, struct span node,
                                            struct span subscriber, bool is_subscribed)
{
    struct xml_node *pubsub = xml_node_new(arena, "pubsub", XMPP_NS_PUBSUB);
    struct xml_node *n = xml_node_add_new(arena, pubsub, "subscription", XMPP_NS_PUBSUB);
    xml_node_set(arena, n, "node", node);
    xml_node_set(arena, n, "jid", subscriber);
    xml_node_set(arena, n, "subscription", is_subscribed ? SPAN("subscribed") : SPAN("none"));
    return pubsub;
}

struct xml_node *pubsub_stanza_event(struct arena *arena, enum pubsub_stanza_kind kind,
                                     struct span node, struct span id, struct span payload)
{
    const bool has_items = kind == PUBSUB_STANZA_PUBLISH || kind == PUBSUB_STANZA_RETRACT;
    const char *name = has_items                      ? "items"
                       : kind == PUBSUB_STANZA_DELETE ? "delete"
                       : kind == PUBSUB_STANZA_PURGE  ? "purge"
                                                      : "configuration";
    struct xml_node *event = xml_node_new(arena, "event", XMPP_NS_PUBSUB_EVENT);
    struct xml_node *inner = xml_node_add_new(arena, event, name, XMPP_NS_PUBSUB_EVENT);

    xml_node_set(arena, inner, "node", node);
    if (has_items)
        pubsub_add_item(arena, inner, kind == PUBSUB_STANZA_PUBLISH ? "item" : "retract", id,
                        payload);
    return event;
}
