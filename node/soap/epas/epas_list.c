/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/epas/epas_list.h"

#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

struct epas_step {
    struct epas_step *next;
    Store__Command command;
    bool is_optional;
};

struct epas_list {
    const struct epas_list_type *type;
    struct epas_entry entry; /* the current one; element NULL: before the parent's first */
    bool is_unavailable;     /* the store has failed once, so the rest is not tried */
};

void *epas_list_add(struct epas_call *call, struct epas_entry *entry,
                    const ProtobufCMessageDescriptor *type, bool is_optional)
{
    struct epas_step *step = arena_zeroed(call->arena, sizeof(*step));
    void *body = rpc_message_new(call->arena, type);
    const ProtobufCFieldDescriptor *field = store__command__descriptor.fields;
    while (field->descriptor != type)
        field++;
    store__command__init(&step->command);
    step->command.body_case = (Store__Command__BodyCase)field->id;
    memcpy((char *)&step->command + field->offset, &body, sizeof(body));
    step->is_optional = is_optional;
    *(entry->last ? &entry->last->next : &entry->first) = step;
    entry->last = step;
    return body;
}

Store__Subscribe *epas_list_subscribe(struct epas_call *call, struct epas_entry *entry,
                                      Store__SubscribeKind kind, bool is_optional)
{
    Store__Subscribe *subscribe =
        epas_list_add(call, entry, &store__subscribe__descriptor, is_optional);
    subscribe->from = arena_text(call->arena, span_text(call->user));
    subscribe->to = arena_text(call->arena, span_text(entry->address));
    subscribe->kind = kind;
    subscribe->items_max = call->settings.roster_max;
    return subscribe;
}

static const struct xml_node *list_next_parent(const struct epas_call *call,
                                               const struct epas_list_type *type,
                                               const struct xml_node *parent)
{
    if (!type->container)
        return parent ? NULL : call->envelope.operation;
    return parent ? xml_node_next(parent, type->container, NULL)
                  : xml_node_child(call->envelope.operation, type->container, NULL);
}

/* Moves to the next entry and plans it. Returns false after the last. */
static bool list_advance(struct epas_call *call, struct epas_list *list)
{
    const struct epas_list_type *type = list->type;
    const struct xml_node *parent = list->entry.parent, *element = list->entry.element;
    element = element ? xml_node_next(element, type->entry, NULL) : NULL;
    while (!element) {
        if (parent && type->reply_container)
            xml_builder_close(&call->out);
        parent = list_next_parent(call, type, parent);
        if (!parent)
            return false;
        if (type->reply_container) {
            xml_builder_open(&call->out, type->reply_container);
            xml_builder_attr(&call->out, "name", xml_node_attr(parent, "name"));
        }
        element = xml_node_child(parent, type->entry, NULL);
    }
    list->entry = (struct epas_entry){element, parent, .status = {EPAS_OK, "success"}};
    if (list->is_unavailable)
        list->entry.status = (struct epas_status){EPAS_UNAVAILABLE, "Not tried"};
    else
        type->plan(call, &list->entry);
    return true;
}

static void list_committed(struct epas_call *call, struct epas_status status);

/* Continues until a command has been proposed or the list has ended. */
static void list_continue(struct epas_call *call, struct epas_list *list)
{
    struct epas_entry *entry = &list->entry;
    do {
        if (!entry->element)
            continue;
        if (entry->first && entry->status.code == EPAS_OK) {
            epas_call_propose(call, &entry->first->command, list_committed);
            return;
        }
        list->is_unavailable = entry->status.code == EPAS_UNAVAILABLE;
        xml_builder_open(&call->out, "epas:status");
        list->type->describe(call, entry);
        epas_call_close_status(call, entry->status);
    } while (list_advance(call, list));
    epas_call_reply(call);
}

static void list_committed(struct epas_call *call, struct epas_status status)
{
    struct epas_list *list = call->state;
    struct epas_entry *entry = &list->entry;
    if (!entry->first->is_optional || status.code == EPAS_UNAVAILABLE)
        entry->status = status;
    entry->first = entry->first->next;
    list_continue(call, list);
}

void epas_list_run(struct epas_call *call, const struct epas_list_type *type)
{
    size_t count = 0;
    for (const struct xml_node *parent = list_next_parent(call, type, NULL); parent;
         parent = list_next_parent(call, type, parent))
        count += xml_node_child_count(parent);
    if (count > EPAS_LIST_ENTRIES_MAX) {
        epas_call_fault(call, SOAP_ENVELOPE_SENDER, "A request has at most 1,000 entries");
        return;
    }
    struct epas_list *list = arena_zeroed(call->arena, sizeof(*list));
    list->type = type;
    call->state = list;
    list_continue(call, list);
}
