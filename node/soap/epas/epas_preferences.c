/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/epas/epas_preferences.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_profile.h"
#include "proto/xml/xml_document.h"
#include "replication/apply/user/apply_item.h"
#include "replication/raft/command.h"
#include "replication/read/read_conversation.h"
#include "replication/read/read_item.h"

#define PREFERENCES_NS   "urn:presenced:epas:user-config"
#define PREFERENCES_NODE "jabber:iq:private"
#define PREFERENCES_ITEM "{" PREFERENCES_NS "}properties"

enum {
    PREFERENCES_COUNT_MAX = 256,
    PREFERENCES_SIZE_MAX = 64 * 1024,
    PREFERENCES_USERS_MAX = 50
};

/* The stored element, an empty one if there is none, or NULL if the store cannot be read. */
static struct xml_node *preferences_load(struct epas_call *call, const char *user)
{
    READ_OWNED Store__ItemRow *row = NULL;
    struct xml_node *root = NULL;
    const char *error = NULL;
    const int rc = read_item(call->view, span_text(user), SPAN(PREFERENCES_NODE),
                             SPAN(PREFERENCES_ITEM), &row);
    if (rc < 0)
        return NULL;
    if (rc == 0 || xml_document_parse(span_of(row->payload.data, row->payload.len), call->arena,
                                      &root, &error) < 0)
        root = xml_node_new(call->arena, "properties", PREFERENCES_NS);
    return root;
}

static bool preferences_is_public(const struct xml_node *property)
{
    const struct span flag = xml_node_attr(property, "is-public");
    return span_is(flag, "true") || span_is(flag, "1");
}

static void preferences_add_all(struct epas_call *call, struct xml_builder *out,
                                const struct xml_node *root, const char *element)
{
    for (const struct xml_node *p = xml_node_child(root, "property", NULL); p;
         p = xml_node_next(p, "property", NULL)) {
        xml_builder_open(out, element);
        xml_builder_attr(out, "name", xml_node_attr(p, "name"));
        xml_builder_attr(out, "is-public",
                         preferences_is_public(p) ? SPAN("true") : SPAN("false"));
        xml_builder_text(out, xml_node_text(p, call->arena));
        xml_builder_close(out);
    }
}

void epas_preferences_write(struct epas_call *call)
{
    const struct xml_node *root = preferences_load(call, call->user);
    if (root)
        preferences_add_all(call, &call->out, root, "epas:property");
}

static bool preferences_is_wanted(const struct xml_node *request, struct span name)
{
    const struct xml_node *p = xml_node_child(request, "property", NULL);
    if (!p)
        return true;
    while (p && !span_equal(xml_node_attr(p, "name"), name))
        p = xml_node_next(p, "property", NULL);
    return p != NULL;
}

static void preferences_write_public(struct epas_call *call, const struct xml_node *root)
{
    for (const struct xml_node *p = xml_node_child(root, "property", NULL); p;
         p = xml_node_next(p, "property", NULL)) {
        if (!preferences_is_public(p) ||
            !preferences_is_wanted(call->envelope.operation, xml_node_attr(p, "name")))
            continue;
        xml_builder_open(&call->out, "epas:property");
        xml_builder_attr(&call->out, "name", xml_node_attr(p, "name"));
        xml_builder_text(&call->out, xml_node_text(p, call->arena));
        xml_builder_close(&call->out);
    }
}

void epas_preferences_search(struct epas_call *call)
{
    const struct xml_node *request = call->envelope.operation;
    if (xml_node_child_count(request) > PREFERENCES_USERS_MAX) {
        epas_call_fault(call, SOAP_ENVELOPE_SENDER,
                        "A search names at most 50 users and properties");
        return;
    }
    for (const struct xml_node *persona = xml_node_child(request, "persona", NULL); persona;
         persona = xml_node_next(persona, "persona", NULL)) {
        const char *user =
            epas_call_address(call, epas_call_attribute(call, persona, "id"), "");
        const bool is_visible = user && (strcmp(user, call->user) == 0 ||
                                         directory_profile_may_see(call->view, span_text(user),
                                                                   span_text(call->user)));
        const struct xml_node *root = is_visible ? preferences_load(call, user) : NULL;
        if (is_visible && !root) {
            epas_call_fault(call, SOAP_ENVELOPE_RECEIVER, "The store cannot be read");
            return;
        }
        xml_builder_open(&call->out, "epas:persona");
        xml_builder_attr(&call->out, "id", xml_node_attr(persona, "id"));
        if (root)
            preferences_write_public(call, root);
        xml_builder_close(&call->out);
    }
    epas_call_reply(call);
}

static void preferences_stored(struct epas_call *call, struct epas_status status)
{
    for (const struct xml_node *p = xml_node_child(call->envelope.operation, "property", NULL);
         p; p = xml_node_next(p, "property", NULL)) {
        xml_builder_open(&call->out, "epas:property");
        xml_builder_attr(&call->out, "name", xml_node_attr(p, "name"));
        xml_builder_attr_number(&call->out, "status-code", status.code);
        xml_builder_close(&call->out);
    }
    epas_call_reply(call);
}

static void preferences_store(struct epas_call *call, struct span payload)
{
    Store__ItemOptions options = STORE__ITEM_OPTIONS__INIT;
    Store__ItemStep step = STORE__ITEM_STEP__INIT, *steps = &step;
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;
    options.fields = APPLY_ITEM_ACCESS | APPLY_ITEM_ITEMS_MAX;
    options.access = STORE__ITEM_ACCESS__ACCESS_WHITELIST;
    options.items_max = UINT32_MAX;
    step.kind = STORE__ITEM_STEP__KIND__PUBLISH;
    step.node = arena_text(call->arena, SPAN(PREFERENCES_NODE));
    step.item = arena_text(call->arena, SPAN(PREFERENCES_ITEM));
    step.options = &options;
    step.payload =
        (ProtobufCBinaryData){payload.size, (uint8_t *)arena_text(call->arena, payload)};
    step.is_silent = true;
    change.user = arena_text(call->arena, span_text(call->user));
    change.steps = &steps;
    change.n_steps = 1;
    change.nodes_max = call->settings.pep_nodes_max;
    change.items_max = call->settings.pep_items_max;
    change.size_max =
        call->settings.pep_size_max + read_conversation_size(call->view, span_text(call->user));
    epas_call_propose(call, STORE_COMMAND(ITEMS_CHANGE, items_change, &change),
                      preferences_stored);
}

/* Applies the request to the stored element. Returns false if a property has no name. */
static bool preferences_merge(struct epas_call *call, struct xml_node *root)
{
    for (const struct xml_node *p = xml_node_child(call->envelope.operation, "property", NULL);
         p; p = xml_node_next(p, "property", NULL)) {
        const struct span name = xml_node_attr(p, "name");
        struct xml_node *old = xml_node_child(root, "property", NULL);
        if (name.size == 0)
            return false;
        while (old && !span_equal(xml_node_attr(old, "name"), name))
            old = xml_node_next(old, "property", NULL);
        if (old)
            xml_node_remove(root, old);
        if (xml_node_text(p, call->arena).size > 0)
            xml_node_add(root, xml_node_copy(call->arena, p));
    }
    return true;
}

void epas_preferences_set(struct epas_call *call)
{
    CLEANUP(xml_builder_done) struct xml_builder payload = {0};
    struct xml_node *root = preferences_load(call, call->user);
    if (!root) {
        epas_call_fault(call, SOAP_ENVELOPE_RECEIVER, "The store cannot be read");
        return;
    }
    const bool is_small =
        xml_node_child_count(call->envelope.operation) <= PREFERENCES_COUNT_MAX;
    if (is_small && !preferences_merge(call, root)) {
        epas_call_fault(call, SOAP_ENVELOPE_SENDER, "A property needs the attribute name");
        return;
    }
    xml_builder_open(&payload, "properties");
    xml_builder_attr(&payload, "xmlns", SPAN(PREFERENCES_NS));
    preferences_add_all(call, &payload, root, "property");
    const struct span bytes = xml_builder_finish(&payload);
    if (!is_small || xml_node_child_count(root) > PREFERENCES_COUNT_MAX ||
        bytes.size > PREFERENCES_SIZE_MAX)
        epas_call_fault(call, SOAP_ENVELOPE_SENDER,
                        "A user has at most 256 properties, of 64 KiB together");
    else
        preferences_store(call, bytes);
}
