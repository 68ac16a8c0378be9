/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_line.h"

#include <strings.h>

#include "cluster/services/config/node_config.h"
#include "cluster/services/telephony/phone/phone_line.h"
#include "node/soap/axl/axl_object.h"
#include "node/soap/axl/axl_record.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/object_value.h"

#define LINE_APPEARANCE "lineAppearanceAssociationForPresence"

/* ---- Pattern and partition -------------------------------------------------------------- */

static const char *line_number(const char *pattern)
{
    return pattern + (strncmp(pattern, "\\+", 2) == 0);
}

static const char *line_pattern(const Admin__Line *line, struct arena *arena)
{
    return arena_printf(arena, "%s%s", line->number[0] == '+' ? "\\" : "", line->number);
}

static const char *line_name(const char *number, const char *partition, struct arena *arena)
{
    return arena_printf(arena, "%s%s%s", number, partition[0] ? "@" : "", partition);
}

/* 2: the line is in the partition; 1: it may be, since its partition was not stored; else 0. */
static int line_match(const Admin__Line *line, const char *partition)
{
    return strcasecmp(line->partition, partition) == 0 ? 2 : !line->partition_known;
}

/* A line's name also serves as its pattern. NULL after failing the call. */
static const Admin__Line *line_find(struct axl_call *call, const char *pattern,
                                    const char *partition)
{
    const struct statedb_view *view = axl_call_view(call);
    const struct span number = span_text(line_number(pattern));
    struct phone_line_list same = phone_line_by_number(view, number, call->arena);
    const Admin__Line *line = NULL;
    size_t count = 0;
    int best = 1;

    if (same.count == 0 && number.size > 0)
        same.count = OBJECT_READ(view, kinds_phone_line, number, call->arena, same.at) == 1;
    for (size_t i = 0; i < same.count; i++) {
        const int match = line_match(same.at[i], partition);
        if (match == 2 && span_is(number, same.at[i]->name))
            return same.at[i];
        if (match < best)
            continue;
        count = match > best ? 1 : count + 1;
        best = match;
        line = same.at[i];
    }
    if (count == 1)
        return line;
    if (count > 1)
        (void)axl_call_fail(call, AXL_INVALID_VALUE,
                            "several presence gateways have the line %.60s; give its uuid",
                            pattern);
    else if (same.count > 0)
        (void)axl_call_fail(call, AXL_NOT_FOUND,
                            "Item not valid: the line %.60s was not found in partition "
                            "\"%.60s\"; there is one in partition \"%s\"",
                            pattern, partition, same.at[0]->partition);
    else
        (void)axl_call_fail(call, AXL_NOT_FOUND, "Item not valid: the line %.60s was not found",
                            pattern);
    return NULL;
}

const char *axl_line_target(struct axl_call *call)
{
    const char *target = axl_call_target(call, "pattern");
    if (!target || !axl_call_child_text(call->arguments, "pattern")[0])
        return target;
    const Admin__Line *line = line_find(
        call, target,
        axl_call_reference(call, xml_node_child(call->arguments, "routePartitionName", NULL)));
    return line ? axl_call_uuid(call->arena, line->uuid) : NULL;
}

void axl_line_write_pattern(const struct axl_output *out, const struct axl_tag *tag)
{
    (void)axl_record_add(out->arena, out->record, tag->name,
                         line_pattern(out->object, out->arena));
}

bool axl_line_read_key(struct axl_input *in, const struct axl_tag *tag,
                       const struct xml_node *element)
{
    const bool is_update = in->parent == in->call->arguments;
    const bool is_number = strcmp(tag->field, "number") == 0;
    const char *text = axl_call_reference(in->call, element);

    /* In an update only the tags for new values change the line; the others select it. */
    if (is_update != tag->is_input_only || (is_number && !text[0]))
        return true;
    if (text[0] == '{')
        return axl_call_fail(in->call, AXL_INVALID_VALUE, "%s needs a name, not a uuid",
                             tag->name);
    return axl_entity_set(in, tag->name, tag->field, is_number ? line_number(text) : text);
}

/* A name that was made from the pattern and partition follows them. */
bool axl_line_complete(struct axl_input *in)
{
    struct axl_call *call = in->call;
    const Admin__Line *line = in->object, *former = NULL;
    const char *number = line->number, *partition = line->partition;

    if (in->parent == call->arguments) {
        const bool is_moved = xml_node_child(in->parent, "newRoutePartitionName", NULL);
        if (!number[0] && !is_moved)
            return true;
        const char *target = axl_line_target(call);
        if (!target)
            return false;
        if (OBJECT_READ(axl_call_view(call), kinds_phone_line, span_text(target), call->arena,
                        &former) != 1 ||
            strcasecmp(former->name,
                       line_name(former->number, former->partition, call->arena)) != 0)
            return true;
        number = number[0] ? number : former->number;
        partition = is_moved ? partition : former->partition;
    }
    return axl_entity_set(in, "pattern", "name", line_name(number, partition, call->arena));
}

/* ---- A user's lines; call->state is a struct line_work ---------------------------------- */

struct line_change {
    const Admin__Line *line;
    bool is_associated;
    const char *devices[PHONE_LINE_LIST_MAX]; /* to add */
    size_t device_count;
};

struct line_work {
    struct line_change changes[PHONE_LINE_LIST_MAX];
    size_t count, next;
    const char *address, *uuid; /* of the user */
};

static void line_write_appearance(const struct axl_output *out, struct xml_node *list,
                                  const Admin__Line *line, const char *device)
{
    struct xml_node *item = axl_record_add(out->arena, list, LINE_APPEARANCE, NULL);
    (void)axl_record_add(out->arena, item, "laapAssociate", "t");
    (void)axl_record_add(out->arena, item, "laapProductType", "");
    (void)axl_record_add(out->arena, item, "laapDeviceName", device);
    (void)axl_record_add(out->arena, item, "laapDirectory", line_pattern(line, out->arena));
    (void)axl_record_add(out->arena, item, "laapPartition", line->partition);
    (void)axl_record_add(out->arena, item, "laapDescription", line->description);
}

void axl_line_write_appearances(const struct axl_output *out, const struct axl_tag *tag)
{
    const Admin__EndUser *user = out->object;
    const struct phone_line_list lines =
        phone_line_by_user(out->view, span_text(user->address), out->arena);
    struct xml_node *list = axl_record_add(out->arena, out->record, tag->name, NULL);

    for (size_t i = 0; i < lines.count; i++)
        for (size_t k = 0; k == 0 || k < lines.at[i]->n_devices; k++)
            line_write_appearance(out, list, lines.at[i],
                                  lines.at[i]->n_devices ? lines.at[i]->devices[k] : "");
}

/* The user is associated with a line if any of its appearances in the request says so. */
static bool line_read_appearance(struct axl_call *call, const struct xml_node *item)
{
    struct line_work *work = call->state;
    const char *flag = axl_call_child_text(item, "laapAssociate");
    const char *device = axl_call_child_text(item, "laapDeviceName");
    const int is_associated = flag[0] ? object_value_boolean(span_text(flag)) : 1;

    if (is_associated < 0)
        return axl_call_fail(call, AXL_INVALID_VALUE, "laapAssociate must be t or f");
    const Admin__Line *line = line_find(call, axl_call_child_text(item, "laapDirectory"),
                                        axl_call_child_text(item, "laapPartition"));
    if (!line)
        return false;
    struct line_change *change = work->changes;
    while (change->line && strcmp(change->line->uuid, line->uuid) != 0)
        change++;
    work->count += !change->line;
    change->line = line;
    change->is_associated |= is_associated == 1;
    if (is_associated && device[0])
        change->devices[change->device_count++] =
            phone_line_device(span_text(device), call->arena);
    return true;
}

bool axl_line_read_appearances(struct axl_input *in, const struct axl_tag *tag,
                               const struct xml_node *element)
{
    struct axl_call *call = in->call;
    struct line_work *work = arena_zeroed(call->arena, sizeof(*work));

    if (xml_node_child_count(element) > PHONE_LINE_LIST_MAX)
        return axl_call_fail(call, AXL_INVALID_VALUE, "%s: more than %d line appearances",
                             tag->name, PHONE_LINE_LIST_MAX);
    call->state = work;
    for (const struct xml_node *item = xml_node_child(element, LINE_APPEARANCE, NULL); item;
         item = xml_node_next(item, LINE_APPEARANCE, NULL))
        if (axl_entity_has_value(item) && !line_read_appearance(call, item))
            return false;
    in->has_effect |= work->count > 0;
    for (size_t i = 0; i < work->count; i++)
        if (work->changes[i].is_associated &&
            call->context->node->kind == NODE_CONFIG_TELEPHONY &&
            !xml_node_child(in->parent, "publishPhonePresence", NULL))
            return axl_entity_set(in, tag->name, "publish_phone_presence", "true");
    return true;
}

/* Appends a value to a list unless the list has it. */
static void line_append(char **list, size_t *count, const char *value, struct arena *arena)
{
    for (size_t i = 0; i < *count; i++)
        if (strcasecmp(list[i], value) == 0)
            return;
    list[(*count)++] = arena_text(arena, span_text(value));
}

static void line_save_next(struct axl_call *call, const void *reply)
{
    struct arena *arena = call->arena;
    struct line_work *work = call->state;
    Admin__Line line = ADMIN__LINE__INIT;
    struct axl_input in = {.call = call, .object = &line};
    (void)reply;

    if (work->next == work->count) {
        axl_call_finish_text(call, work->uuid);
        return;
    }
    const struct line_change *change = &work->changes[work->next++];
    const char *target = axl_call_uuid(arena, change->line->uuid);
    const Admin__Line *former = NULL;
    /* Read again, since renaming the user changes the line. */
    if (OBJECT_READ(axl_call_view(call), kinds_phone_line, span_text(target), arena, &former) !=
        1)
        former = change->line;
    (void)axl_entity_set(&in, LINE_APPEARANCE, "users", "");
    (void)axl_entity_set(&in, LINE_APPEARANCE, "devices", "");
    line.version = former->version;
    line.users = arena_zeroed(arena, (former->n_users + 1) * sizeof(char *));
    line.devices =
        arena_zeroed(arena, (former->n_devices + change->device_count + 1) * sizeof(char *));
    for (size_t i = 0; i < former->n_users; i++)
        if (change->is_associated || strcmp(former->users[i], work->address) != 0)
            line_append(line.users, &line.n_users, former->users[i], arena);
    if (change->is_associated)
        line_append(line.users, &line.n_users, work->address, arena);
    for (size_t i = 0; i < former->n_devices; i++)
        line_append(line.devices, &line.n_devices, former->devices[i], arena);
    for (size_t i = 0; i < change->device_count; i++)
        line_append(line.devices, &line.n_devices, change->devices[i], arena);
    axl_object_save(&in, &kinds_phone_line, target, line_save_next);
}

static void line_work_set_user(struct axl_call *call, const Admin__EndUser *user)
{
    struct line_work *work = call->state;
    work->address = arena_text(call->arena, span_text(user->address));
    work->uuid = axl_call_uuid(call->arena, user->uuid);
}

void axl_line_save_appearances(struct axl_call *call, const void *user)
{
    if (!call->state) {
        axl_object_finish_uuid(call, user);
        return;
    }
    line_work_set_user(call, user);
    line_save_next(call, NULL);
}

/* ---- doChangeDNDStatus ------------------------------------------------------------------ */

static int line_dnd_wanted(const struct axl_call *call)
{
    return object_value_boolean(span_text(axl_call_child_text(call->arguments, "dndStatus")));
}

static void line_set_next_dnd(struct axl_call *call, const void *reply)
{
    Admin__SetLineStateRequest request = ADMIN__SET_LINE_STATE_REQUEST__INIT;
    struct line_work *work = call->state;
    (void)reply;

    if (work->next == work->count) {
        axl_call_finish_text(call, work->uuid);
        return;
    }
    request.name = work->changes[work->next++].line->name;
    request.dnd = arena_text(call->arena, line_dnd_wanted(call) ? SPAN("on") : SPAN("off"));
    axl_call_ask(call, kinds_phone_line.service, "SetState", &request, kinds_phone_line.type,
                 line_set_next_dnd);
}

static void line_dnd_user_found(struct axl_call *call, const void *object)
{
    const Admin__EndUser *user = object;
    const struct phone_line_list lines =
        phone_line_by_user(axl_call_view(call), span_text(user->address), call->arena);
    struct line_work *work = arena_zeroed(call->arena, sizeof(*work));

    if (lines.count == 0) {
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "user %s has no line", user->name);
        return;
    }
    for (; work->count < lines.count; work->count++)
        work->changes[work->count].line = lines.at[work->count];
    call->state = work;
    line_work_set_user(call, user);
    line_set_next_dnd(call, NULL);
}

static void line_change_dnd(struct axl_call *call)
{
    const char *target = axl_call_target(call, "userID");
    if (target && line_dnd_wanted(call) < 0)
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "dndStatus must be true or false");
    else if (target)
        axl_object_ask(call, &kinds_directory_user, "Get", target, line_dnd_user_found);
}

const struct axl_operation axl_line_operations[] = {
    {"doChangeDNDStatus", line_change_dnd},
    {0},
};
