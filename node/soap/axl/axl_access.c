/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_access.h"

#include <strings.h>

#include "cluster/services/directory/directory_appuser.h"
#include "cluster/services/directory/directory_home.h"
#include "node/soap/axl/axl_object.h"
#include "node/soap/axl/axl_record.h"
#include "node/soap/axl/axl_schema.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

enum { ACCESS_MEMBERS_MAX = 1000 }; /* in one request */

const struct axl_access_group axl_access_groups[] = {
    {"Standard AXL API Access", "axl"},
    {"Standard AXL Read Only API Access", "axl-read-only"},
    {"Admin-3rd Party API", "presence-api"},
    {"Standard CCM Super Users", "axl"},
    {"Standard TabSync User", "axl"},
    {AXL_ACCESS_END_USERS, NULL},
    {0},
};

/* The beginnings of the names of groups for interfaces that do not exist here. */
static const struct {
    const char *prefix;
    bool is_administration;
} access_dropped[] = {
    {"Standard CTI ", false},
    {"Standard EM ", false},
    {"Third Party Application Users", false},
    {"Application Client Users", false},
    {"Standard CCM ", true},
    {"Standard CAR ", true},
    {"Standard RealtimeAndTraceCollection", true},
    {"Standard Packet Sniffer Users", true},
    {"Standard Audit Users", true},
    {"Standard Confidential Access Level Users", true},
};

const struct axl_access_group *axl_access_find(const char *name)
{
    for (const struct axl_access_group *g = axl_access_groups; g->name; g++)
        if (strcasecmp(g->name, name) == 0 || (g->role && strcmp(g->role, name) == 0))
            return g;
    return NULL;
}

static bool access_is_dropped(const char *name, bool is_application)
{
    for (size_t i = 0; i < COUNT_OF(access_dropped); i++)
        if (strncasecmp(name, access_dropped[i].prefix, strlen(access_dropped[i].prefix)) == 0)
            return is_application || !access_dropped[i].is_administration;
    return false;
}

static bool access_is_privileged(const char *name)
{
    return axl_access_find(name) ||
           (access_is_dropped(name, true) && !access_is_dropped(name, false));
}

/* ---- The tags of users ------------------------------------------------------------------ */

static void access_add_group(const struct axl_output *out, struct xml_node *groups,
                             const char *name)
{
    (void)axl_record_add(out->arena, axl_record_add(out->arena, groups, "userGroup", NULL),
                         "name", name);
}

void axl_access_write_roles(const struct axl_output *out, const struct axl_tag *tag)
{
    struct xml_node *groups = axl_record_add(out->arena, out->record, tag->name, NULL);
    for (size_t n = 0; n < object_value_count(out->object, tag->field); n++) {
        const char *role = object_value_text(out->object, tag->field, n, out->arena);
        const struct axl_access_group *group = axl_access_find(role);
        access_add_group(out, groups, group ? group->name : role);
    }
}

/* Returns whether the name stands for a role. */
static bool access_grant(struct axl_input *in, const struct axl_tag *tag, const char *name)
{
    const struct axl_access_group *group = axl_access_find(name);
    if (!group || !group->role)
        return false;
    if (!directory_appuser_has_role(in->object, group->role))
        (void)axl_entity_set(in, tag->name, tag->field, group->role);
    return true;
}

bool axl_access_read_roles(struct axl_input *in, const struct axl_tag *tag,
                           const struct xml_node *element)
{
    (void)axl_entity_set(in, tag->name, tag->field, "");
    for (const struct xml_node *group = xml_node_child(element, "userGroup", NULL); group;
         group = xml_node_next(group, "userGroup", NULL)) {
        const char *name = axl_call_child_text(group, "name");
        const struct xml_node *roles = xml_node_child(group, "userRoles", NULL);
        bool is_known = access_grant(in, tag, name) || access_is_dropped(name, true);
        for (const struct xml_node *role = roles ? xml_node_child(roles, "userRole", NULL)
                                                 : NULL;
             role; role = xml_node_next(role, "userRole", NULL))
            is_known |= access_grant(in, tag, axl_call_text(role));
        if (name[0] && !is_known)
            return axl_call_fail(
                in->call, AXL_NOT_FOUND,
                "user group \"%.100s\" was not found; use \"%s\", \"%s\" or \"%s\"", name,
                axl_access_groups[0].name, axl_access_groups[1].name,
                axl_access_groups[2].name);
    }
    return true;
}

void axl_access_write_user_groups(const struct axl_output *out, const struct axl_tag *tag)
{
    access_add_group(out, axl_record_add(out->arena, out->record, tag->name, NULL),
                     AXL_ACCESS_END_USERS);
}

bool axl_access_read_user_groups(struct axl_input *in, const struct axl_tag *tag,
                                 const struct xml_node *element)
{
    for (const struct xml_node *group = xml_node_child(element, "userGroup", NULL); group;
         group = xml_node_next(group, "userGroup", NULL)) {
        const char *name = axl_call_child_text(group, "name");
        if (strcasecmp(name, AXL_ACCESS_END_USERS) == 0)
            in->has_effect = true;
        else if (name[0] && !access_is_privileged(name))
            in->dropped = name;
        else if (name[0])
            return axl_call_fail(in->call, AXL_NOT_FOUND,
                                 "%s: user group \"%.100s\" was not found for end users; an "
                                 "administrator gets a role with presencectl",
                                 tag->name, name);
    }
    return true;
}

/* ---- The presence group ----------------------------------------------------------------- */

static const char *access_presence_uuid(struct arena *arena)
{
    return axl_call_derive_uuid(arena, "presence group", AXL_SCHEMA_PRESENCE_GROUP);
}

static bool access_check_presence_group(struct axl_call *call, const char *target)
{
    return strcasecmp(target, AXL_SCHEMA_PRESENCE_GROUP) == 0 ||
           axl_call_is_target(target, AXL_SCHEMA_PRESENCE_GROUP,
                              access_presence_uuid(call->arena)) ||
           axl_call_fail(call, AXL_NOT_FOUND,
                         "Item not valid: the presence group %.100s was not found; the only "
                         "one is " AXL_SCHEMA_PRESENCE_GROUP,
                         target);
}

bool axl_access_read_presence_group(struct axl_input *in, const struct axl_tag *tag,
                                    const struct xml_node *element)
{
    const char *name = axl_call_text(element);
    (void)tag;
    return !name[0] || access_check_presence_group(in->call, name);
}

static struct xml_node *access_presence_record(struct arena *arena)
{
    struct xml_node *record =
        axl_record_new(arena, "presenceGroup", access_presence_uuid(arena));
    (void)axl_record_add(arena, record, "name", AXL_SCHEMA_PRESENCE_GROUP);
    (void)axl_record_add(arena, record, "description", AXL_SCHEMA_PRESENCE_GROUP);
    return record;
}

static void access_get_presence_group(struct axl_call *call)
{
    const char *target = axl_call_target(call, "name");
    if (target && access_check_presence_group(call, target))
        axl_record_finish(call, access_presence_record(call->arena));
}

static void access_list_presence_groups(struct axl_call *call)
{
    struct axl_list *list = axl_record_list_begin(call);
    if (!list)
        return;
    (void)axl_record_list_add(list, access_presence_record(call->arena));
    axl_record_list_finish(list);
}

/* ---- Reading user groups; call->entity is the group ------------------------------------- */

static const char *access_uuid(struct arena *arena, const struct axl_access_group *group)
{
    return axl_call_derive_uuid(arena, AXL_ACCESS_UUID_TYPE, group->name);
}

/* NULL after failing the call. */
static const struct axl_access_group *access_target(struct axl_call *call)
{
    const char *target = axl_call_target(call, "name");
    if (!target)
        return NULL;
    for (const struct axl_access_group *g = axl_access_groups; g->name; g++)
        if (strcasecmp(target, g->name) == 0 ||
            axl_call_is_target(target, g->name, access_uuid(call->arena, g))) {
            call->entity = g;
            return g;
        }
    (void)axl_call_fail(call, AXL_NOT_FOUND,
                        "Item not valid: the user group %.100s was not found", target);
    return NULL;
}

static void access_list_groups(struct axl_call *call)
{
    struct axl_list *list = axl_record_list_begin(call);
    if (!list)
        return;
    for (const struct axl_access_group *g = axl_access_groups; g->name; g++) {
        struct xml_node *record =
            axl_record_new(call->arena, "userGroup", access_uuid(call->arena, g));
        (void)axl_record_add(call->arena, record, "name", g->name);
        (void)axl_record_list_add(list, record);
    }
    axl_record_list_finish(list);
}

static bool access_add_member(struct axl_call *call, const void *user, struct arena *scratch)
{
    const struct axl_access_group *group = call->entity;
    const struct xml_node *record = call->state;
    (void)scratch;
    if (!group->role || directory_appuser_has_role(user, group->role))
        axl_record_add_reference(
            call->arena, axl_record_add(call->arena, record->first_child, "member", NULL),
            "userId", arena_text(call->arena, span_text(*object_value_name(user))), NULL);
    return true;
}

static void access_got_members(struct axl_call *call)
{
    axl_record_finish(call, call->state);
}

static void access_get_group(struct axl_call *call)
{
    struct arena *arena = call->arena;
    const struct axl_access_group *group = access_target(call);
    if (!group)
        return;
    struct xml_node *record = axl_record_new(arena, "userGroup", access_uuid(arena, group));
    (void)axl_record_add(arena, record, "members", NULL);
    struct xml_node *roles = axl_record_add(arena, record, "userRoles", NULL);
    (void)axl_record_add(arena, axl_record_add(arena, roles, "userRole", NULL), "roleName",
                         group->role ? axl_access_find(group->role)->name : group->name);
    (void)axl_record_add(arena, record, "name", group->name);
    call->state = record;
    axl_object_walk(call, group->role ? &kinds_directory_app_user : &kinds_directory_user,
                    access_add_member, access_got_members);
}

/* ---- Changing their members ------------------------------------------------------------- */

struct access_update {
    Admin__AppUser **users;
    bool *is_member; /* by position in users */
    size_t count, next;
};

/* An application user's place in the update, or update->count. */
static size_t access_position(const struct access_update *update, const char *target)
{
    size_t i = 0;
    while (i < update->count && strcasecmp(update->users[i]->name, target) != 0 &&
           !axl_call_is_target(target, "", update->users[i]->uuid))
        i++;
    return i;
}

/* Returns false after failing the call. */
static bool access_read_members(struct axl_call *call, const char *tag, bool is_member)
{
    const struct axl_access_group *group = call->entity;
    const struct access_update *update = call->state;
    const struct xml_node *list = xml_node_child(call->arguments, tag, NULL);
    size_t count = 0;

    for (const struct xml_node *m = list ? xml_node_child(list, "member", NULL) : NULL; m;
         m = xml_node_next(m, "member", NULL)) {
        const char *name = axl_call_reference(call, xml_node_child(m, "userId", NULL));
        const size_t at = access_position(update, name);
        Admin__EndUser *user = NULL;
        struct object_error error;
        if (++count > ACCESS_MEMBERS_MAX)
            return axl_call_fail(call, AXL_INVALID_VALUE, "%s: more than %d members", tag,
                                 ACCESS_MEMBERS_MAX);
        if (!name[0])
            continue;
        if (at < update->count)
            update->is_member[at] = is_member;
        else if (group->role || directory_home_local(axl_call_view(call), span_text(name),
                                                     call->arena, &user, &error) != 1)
            return axl_call_fail(call, AXL_NOT_FOUND,
                                 "Item not valid: the %s user %.100s was not found",
                                 group->role ? "application" : "end", name);
    }
    return true;
}

static void access_save_next(struct axl_call *call, const void *reply)
{
    const struct axl_access_group *group = call->entity;
    struct access_update *update = call->state;
    (void)reply;

    while (update->next < update->count) {
        const Admin__AppUser *user = update->users[update->next];
        const bool is_member = update->is_member[update->next++];
        if (is_member == directory_appuser_has_role(user, group->role))
            continue;
        struct axl_input in = {.call = call,
                               .object = rpc_message_new(call->arena, user->base.descriptor)};
        *object_value_version(in.object) = user->version;
        (void)axl_entity_set(&in, "member", "roles", is_member ? group->role : "");
        for (size_t i = 0; i < user->n_roles; i++)
            if (strcmp(user->roles[i], group->role) != 0 &&
                !axl_entity_set(&in, "member", "roles", user->roles[i]))
                return;
        axl_object_save(&in, &kinds_directory_app_user, user->name, access_save_next);
        return;
    }
    axl_call_finish_text(call, axl_call_uuid(call->arena, access_uuid(call->arena, group)));
}

static bool access_check_update(struct axl_call *call, const struct axl_access_group *group)
{
    for (const struct xml_node *tag = xml_node_child(call->arguments, NULL, NULL); tag;
         tag = xml_node_next(tag, NULL, NULL)) {
        if (!axl_entity_has_value(tag) || axl_schema_is_in("name uuid addMembers", tag->name))
            continue;
        if (!axl_schema_is_in("members removeMembers", tag->name))
            return axl_call_fail(call, AXL_INVALID_VALUE,
                                 "%s: only the members of a standard group can be changed",
                                 tag->name.ptr);
        if (!group->role)
            return axl_call_fail(call, AXL_INVALID_VALUE,
                                 "%s: every end user is a member of " AXL_ACCESS_END_USERS,
                                 tag->name.ptr);
        if (axl_access_find(group->role) != group)
            return axl_call_fail(call, AXL_INVALID_VALUE,
                                 "%s: this group has the members of %s; remove them there",
                                 tag->name.ptr, axl_access_find(group->role)->name);
    }
    const struct xml_node *members = xml_node_child(call->arguments, "members", NULL);
    if (members && !axl_entity_has_value(members))
        return axl_call_fail(call, AXL_INVALID_VALUE,
                             "members is empty; name the users in removeMembers instead");
    return true;
}

static void access_update_group(struct axl_call *call)
{
    const struct axl_access_group *group = access_target(call);
    if (!group || !access_check_update(call, group))
        return;
    struct access_update *update = arena_zeroed(call->arena, sizeof(*update));
    const bool is_replaced =
        axl_entity_has_value(xml_node_child(call->arguments, "members", NULL));
    const int rc = group->role ? OBJECT_ALL(axl_call_view(call), kinds_directory_app_user,
                                            call->arena, &update->users, &update->count)
                               : 0;
    if (rc < 0) {
        axl_call_fail_store(call, rc);
        return;
    }
    call->state = update;
    update->is_member = arena_zeroed(call->arena, (update->count + 1) * sizeof(bool));
    for (size_t i = 0; i < update->count && !is_replaced; i++)
        update->is_member[i] = directory_appuser_has_role(update->users[i], group->role);
    if (access_read_members(call, "removeMembers", false) &&
        access_read_members(call, "addMembers", true) &&
        access_read_members(call, "members", true))
        access_save_next(call, NULL);
}

static void access_refuse(struct axl_call *call)
{
    (void)axl_call_fail(call, AXL_UNKNOWN_REQUEST,
                        "the operation %s is not supported: only the standard groups exist",
                        call->arguments->name.ptr);
}

const struct axl_operation axl_access_operations[] = {
    {"listUserGroup", access_list_groups},
    {"getUserGroup", access_get_group},
    {"updateUserGroup", access_update_group},
    {"addUserGroup", access_refuse},
    {"removeUserGroup", access_refuse},
    {"listPresenceGroup", access_list_presence_groups},
    {"getPresenceGroup", access_get_presence_group},
    {"addPresenceGroup", access_refuse},
    {0},
};
