/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_group.h"

#include "base/util/decimal.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/object/object_store.h"
#include "node/soap/axl/axl_server.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/object/object_value.h"

#define AXL_GROUP_ELEMENT "presenceRedundancyGroup"
#define AXL_GROUP_STATUS  "getSubClusterHAStatus"

static const char *const axl_server_tags[2] = {"server1", "server2"};

static const char *axl_group_uuid(struct arena *arena, const char *name)
{
    return axl_call_derive_uuid(arena, "group", name);
}

static void axl_ask_groups(struct axl_call *call, axl_call_then_fn then)
{
    const Admin__ListGroupsRequest request = ADMIN__LIST_GROUPS_REQUEST__INIT;
    axl_call_ask(call, "GroupService", "List", &request,
                 &admin__list_groups_response__descriptor, then);
}

/* The group that the request refers to; NULL after failing the call. */
static const Admin__Group *axl_target_group(struct axl_call *call,
                                            const Admin__ListGroupsResponse *all)
{
    const bool is_status = span_is(call->arguments->name, AXL_GROUP_STATUS);
    const char *target = axl_call_target(call, is_status ? "subClusterName" : "name");
    if (!target)
        return NULL;
    for (size_t i = 0; i < all->n_groups; i++)
        if (axl_call_is_target(target, all->groups[i]->name,
                               axl_group_uuid(call->arena, all->groups[i]->name)))
            return all->groups[i];
    (void)axl_call_fail(call, AXL_NOT_FOUND,
                        "Item not valid: the presence redundancy group %.128s was not found",
                        target);
    return NULL;
}

/* ---- Reading ---------------------------------------------------------------------------- */

static struct xml_node *axl_group_record(struct axl_call *call, const Admin__Group *group)
{
    const struct axl_servers *servers = call->state;
    struct arena *arena = call->arena;
    struct xml_node *record =
        axl_record_new(arena, AXL_GROUP_ELEMENT, axl_group_uuid(arena, group->name));
    Admin__GroupDescription *note = NULL;
    uint64_t users = 0;
    (void)axl_record_add(arena, record, "name", group->name);
    const bool has_note = OBJECT_READ(axl_call_view(call), kinds_telephony_group_description,
                                      span_text(group->name), arena, &note) == 1;
    (void)axl_record_add(arena, record, "description", has_note ? note->description : "");
    for (size_t k = 0; k < 2; k++) {
        const struct topology_node *member = NULL;
        for (size_t i = 0; k < group->n_nodes && i < servers->topology.count; i++)
            if (strcmp(servers->topology.nodes[i].name, group->nodes[k]->name) == 0) {
                member = &servers->topology.nodes[i];
                users += servers->user_counts[i];
            }
        axl_server_add_reference(arena, record, axl_server_tags[k], member);
    }
    (void)axl_record_add(arena, record, "haEnabled", group->is_ha ? "true" : "false");
    (void)axl_record_add(arena, record, "numUsers", decimal_text(arena, users).ptr);
    return record;
}

static void axl_reply_with_group(struct axl_call *call, const void *reply)
{
    const Admin__Group *group = axl_target_group(call, reply);
    if (group)
        axl_record_finish(call, axl_group_record(call, group));
}

static void axl_reply_with_groups(struct axl_call *call, const void *reply)
{
    const Admin__ListGroupsResponse *all = reply;
    struct axl_list *list = axl_record_list_begin(call);
    if (!list)
        return;
    for (size_t i = 0; i < all->n_groups; i++)
        (void)axl_record_list_add(list, axl_group_record(call, all->groups[i]));
    axl_record_list_finish(list);
}

static void axl_group_users_counted(struct axl_call *call)
{
    const bool is_list = span_has_prefix(call->arguments->name, SPAN("list"));
    axl_ask_groups(call, is_list ? axl_reply_with_groups : axl_reply_with_group);
}

static void axl_read_groups(struct axl_call *call)
{
    if (axl_server_load(call))
        axl_server_count_users(call, axl_group_users_counted);
}

/* ---- The state of high availability, in the schema of IM and Presence ------------------- */

static void axl_write_node_status(struct axl_call *call, const Admin__GroupNode *status,
                                  size_t number, size_t position)
{
    const struct axl_servers *servers = call->state;
    const struct topology_node *node = &servers->topology.nodes[position];
    struct xml_builder *out = &call->out;

    xml_builder_open(out, "node");
    xml_builder_leaf_number(out, "count", number);
    xml_builder_leaf(out, "uuid", axl_call_derive_uuid(call->arena, "node", node->name));
    xml_builder_leaf(out, "hostId", node->name);
    xml_builder_leaf(out, "description", node->address);
    xml_builder_leaf_number(out, "numUsers", servers->user_counts[position]);
    xml_builder_leaf_bool(out, "isPublisher", position == 0);
    xml_builder_leaf(out, "nodeState", status->state);
    xml_builder_leaf(out, "nodeReason", status->state_reason);
    xml_builder_close(out);
}

static void axl_reply_with_status(struct axl_call *call, const void *reply)
{
    const Admin__Group *group = axl_target_group(call, reply);
    if (!group)
        return;
    const struct axl_servers *servers = call->state;
    const struct xml_node *record = axl_group_record(call, group);
    struct xml_builder *out = &call->out;

    axl_call_begin(call);
    xml_builder_open(out, "SubClusterInfo");
    xml_builder_leaf(out, "name", group->name);
    xml_builder_leaf(out, "uuid", axl_group_uuid(call->arena, group->name));
    xml_builder_leaf(out, "description", axl_call_child_text(record, "description"));
    xml_builder_leaf(out, "numUsers", axl_call_child_text(record, "numUsers"));
    xml_builder_leaf_bool(out, "isHAEnabled", group->is_ha);
    xml_builder_leaf_bool(out, "isHAAvailable", group->n_nodes == 2);
    xml_builder_open(out, "nodes");
    for (size_t k = 0; k < group->n_nodes; k++)
        for (size_t i = 0; i < servers->topology.count; i++)
            if (strcmp(servers->topology.nodes[i].name, group->nodes[k]->name) == 0)
                axl_write_node_status(call, group->nodes[k], k + 1, i);
    axl_call_finish(call);
}

static void axl_status_users_counted(struct axl_call *call)
{
    axl_ask_groups(call, axl_reply_with_status);
}

static void axl_get_status(struct axl_call *call)
{
    if (axl_server_load(call))
        axl_server_count_users(call, axl_status_users_counted);
}

/* ---- Changing; call->entity is the group's name ----------------------------------------- */

static void axl_group_done(struct axl_call *call, const void *reply)
{
    (void)reply;
    axl_call_finish_text(call,
                         axl_call_uuid(call->arena, axl_group_uuid(call->arena, call->entity)));
}

/* Stores the description that the request gives. Only an update keeps the old one. */
static void axl_group_describe(struct axl_call *call, const void *reply)
{
    Admin__GroupDescription note = ADMIN__GROUP_DESCRIPTION__INIT;
    const struct xml_node *added = xml_node_child(call->arguments, AXL_GROUP_ELEMENT, NULL);
    const struct xml_node *tag =
        xml_node_child(added ? added : call->arguments, "description", NULL);
    if (!tag && span_has_prefix(call->arguments->name, SPAN("update"))) {
        axl_group_done(call, reply);
        return;
    }
    note.name = arena_text(call->arena, span_text(call->entity));
    note.description = arena_text(call->arena, span_text(axl_call_text(tag)));
    axl_call_ask(call, "GroupDescriptionService", "Set", &note, note.base.descriptor,
                 axl_group_done);
}

/* former: the existing group, or NULL. Returns false after failing the call. */
static bool axl_read_members(struct axl_call *call, const struct xml_node *parent,
                             const Admin__Group *former, Admin__GroupRequest *request)
{
    request->nodes = arena_zeroed(call->arena, 2 * sizeof(char *));
    for (size_t k = 0; k < 2; k++) {
        const struct xml_node *tag = xml_node_child(parent, axl_server_tags[k], NULL);
        const char *name =
            !tag && former && k < former->n_nodes ? former->nodes[k]->name : NULL;
        if (tag && (tag->first_child || xml_node_attr(tag, "uuid").size > 0)) {
            const struct topology_node *node = axl_server_resolve(call, tag);
            if (!node)
                return false;
            name = node->name;
        }
        if (name)
            request->nodes[request->n_nodes++] = arena_text(call->arena, span_text(name));
        else if (k == 0)
            return axl_call_fail(call, AXL_INVALID_VALUE, "server1 is required");
    }
    return true;
}

static void axl_save_group(struct axl_call *call, const struct xml_node *parent,
                           const Admin__Group *former)
{
    Admin__GroupRequest request = ADMIN__GROUP_REQUEST__INIT;
    const char *flag = axl_call_child_text(parent, "haEnabled");
    const int has_ha =
        flag[0] ? object_value_boolean(span_text(flag)) : former && former->is_ha;
    if (has_ha < 0) {
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "haEnabled must be true or false");
        return;
    }
    if (strlen(axl_call_child_text(parent, "description")) > OBJECT_TEXT_MAX) {
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "description is longer than %d bytes",
                            OBJECT_TEXT_MAX);
        return;
    }
    if (!axl_server_load(call) || !axl_read_members(call, parent, former, &request))
        return;
    request.name = arena_text(
        call->arena, span_text(former ? former->name : axl_call_child_text(parent, "name")));
    request.ha = has_ha ? ADMIN__GROUP_REQUEST__SWITCH__ON : ADMIN__GROUP_REQUEST__SWITCH__OFF;
    call->entity = request.name;
    axl_call_ask(call, "GroupService", former ? "Change" : "Create", &request,
                 &admin__group__descriptor, axl_group_describe);
}

static void axl_add_group(struct axl_call *call)
{
    const struct xml_node *element = xml_node_child(call->arguments, AXL_GROUP_ELEMENT, NULL);
    if (call->context->node->kind != NODE_CONFIG_CENTRAL)
        (void)axl_call_fail(call, AXL_INVALID_VALUE,
                            "a telephony cluster has no presence redundancy groups");
    else if (!axl_call_child_text(element, "name")[0])
        (void)axl_call_fail(call, AXL_INVALID_VALUE, AXL_GROUP_ELEMENT "/name is required");
    else
        axl_save_group(call, element, NULL);
}

static void axl_update_found_group(struct axl_call *call, const void *reply)
{
    const Admin__Group *group = axl_target_group(call, reply);
    if (!group)
        return;
    const char *new_name = axl_call_child_text(call->arguments, "newName");
    if (new_name[0] && strcmp(new_name, group->name) != 0)
        (void)axl_call_fail(call, AXL_INVALID_VALUE,
                            "a presence redundancy group cannot be renamed; remove and add it");
    else
        axl_save_group(call, call->arguments, group);
}

static void axl_update_group(struct axl_call *call)
{
    axl_ask_groups(call, axl_update_found_group);
}

static void axl_remove_found_group(struct axl_call *call, const void *reply)
{
    Admin__RemoveGroupRequest request = ADMIN__REMOVE_GROUP_REQUEST__INIT;
    const Admin__Group *group = axl_target_group(call, reply);
    if (!group)
        return;
    request.name = arena_text(call->arena, span_text(group->name));
    call->entity = request.name;
    axl_call_ask(call, "GroupService", "Remove", &request,
                 &admin__remove_group_response__descriptor, axl_group_describe);
}

static void axl_remove_group(struct axl_call *call)
{
    axl_ask_groups(call, axl_remove_found_group);
}

const struct axl_operation axl_group_operations[] = {
    {"addPresenceRedundancyGroup", axl_add_group},
    {"getPresenceRedundancyGroup", axl_read_groups},
    {"listPresenceRedundancyGroup", axl_read_groups},
    {"updatePresenceRedundancyGroup", axl_update_group},
    {AXL_GROUP_STATUS, axl_get_status},
    {"removePresenceRedundancyGroup", axl_remove_group},
    {0},
};
