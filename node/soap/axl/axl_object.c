/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_object.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/object/object_store.h"
#include "node/soap/axl/axl_record.h"
#include "node/soap/axl/axl_schema.h"
#include "node/soap/axl/axl_user_list.h"
#include "presenced/admin/v1/object.pb-c.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

enum { AXL_PAGE_SIZE = 1000, AXL_TAGS_MAX = 256 };

static const struct object_field *axl_tag_rules(const struct axl_entity *entity,
                                                const struct axl_tag *tag)
{
    static const struct object_field none = {0};
    const struct object_field *rules =
        tag->field ? object_kind_field(entity->kind, span_text(tag->field)) : NULL;
    return rules ? rules : &none;
}

/* Translates a choice; side 0 is AXL's spelling, side 1 ours. Other text passes unchanged. */
static const char *axl_translate(const struct axl_tag *tag, const char *text, size_t from)
{
    for (const char *const *pair = tag->choices; pair && *pair; pair += 2)
        if (strcasecmp(pair[from], text) == 0)
            return pair[1 - from];
    return text;
}

/* ---- From objects to records ------------------------------------------------------------ */

static void axl_write_tag(const struct axl_call *call, const struct axl_output *out,
                          const struct axl_tag *tag)
{
    if (!tag->field) {
        (void)axl_record_add(out->arena, out->record, tag->name,
                             axl_schema_default(out->record->name, span_text(tag->name)));
        return;
    }
    const struct object_field *rules = axl_tag_rules(call->entity, tag);
    const char *text =
        axl_translate(tag, object_value_text(out->object, tag->field, 0, out->arena), 1);
    void *other = NULL;
    if (rules->refers && text[0] &&
        object_store_read(axl_call_view(call), object_kind_by_id(rules->refers),
                          span_text(text), out->arena, &other) == 1)
        axl_record_add_reference(out->arena, out->record, tag->name, text,
                                 *object_value_uuid(other));
    else
        (void)axl_record_add(out->arena, out->record, tag->name, text);
}

static struct xml_node *axl_record_of(const struct axl_call *call, const void *object,
                                      bool is_listed, struct arena *arena)
{
    const struct axl_entity *entity = call->entity;
    const struct axl_output out = {
        axl_call_view(call), arena, object,
        axl_record_new(arena, entity->element,
                       entity->key ? *object_value_uuid(object) : NULL)};
    for (const struct axl_tag *tag = entity->tags; tag->name; tag++) {
        if ((tag->is_input_only || (is_listed && tag->is_get_only)) &&
            !axl_record_is_requested(call, tag->name))
            continue;
        if (tag->write)
            tag->write(&out, tag);
        else
            axl_write_tag(call, &out, tag);
    }
    return out.record;
}

/* ---- From requests to objects ----------------------------------------------------------- */

static bool axl_read_plain(struct axl_input *in, const struct axl_tag *tag,
                           const struct xml_node *element)
{
    struct axl_call *call = in->call;
    const struct object_field *rules = axl_tag_rules(call->entity, tag);
    const struct span uuid = xml_node_attr(element, "uuid");
    const char *text = axl_translate(tag, axl_call_text(element), 0);
    const bool is_update = in->parent == call->arguments;
    if (rules->flags & OBJECT_READ_ONLY)
        return true;
    if (rules->refers && !text[0] && uuid.size > 0) {
        const struct object_kind *kind = object_kind_by_id(rules->refers);
        void *other = NULL;
        if (object_store_read(axl_call_view(call), kind,
                              span_text(axl_call_uuid(call->arena, uuid.ptr)), call->arena,
                              &other) != 1)
            return axl_call_fail(call, AXL_NOT_FOUND, "%s: the %s %.40s was not found",
                                 tag->name, kind->title, uuid.ptr);
        text = *object_value_name(other);
    }
    /* An empty tag clears a text. Replies show secrets as empty, so that must not clear them.
     */
    if (!text[0] &&
        (!is_update || rules->flags & (OBJECT_SECRET | OBJECT_PASSWORD) ||
         object_value_field(in->object, tag->field)->type != PROTOBUF_C_TYPE_STRING))
        return true;
    return axl_entity_set(in, tag->name, tag->field, text);
}

/* Whether a tag that is not stored has the value that replies give it. */
static bool axl_is_default(const struct axl_entity *entity, const struct xml_node *element)
{
    const char *standard = axl_schema_default(span_text(entity->element), element->name);
    const int flag = object_value_boolean(span_text(standard));
    const char *text = axl_call_text(element);
    return standard[0] && (flag >= 0 ? flag == object_value_boolean(span_text(text))
                                     : strcasecmp(standard, text) == 0);
}

static bool axl_read_element(struct axl_input *in, const struct xml_node *element)
{
    const struct axl_entity *entity = in->call->entity;
    const char *name = element->name.ptr;
    if (xml_node_next(element, name, NULL))
        return axl_call_fail(in->call, AXL_INVALID_VALUE, "%s is given more than once", name);
    if (in->parent == in->call->arguments && entity->key) {
        if (strcmp(name, entity->key) == 0 || strcmp(name, "uuid") == 0)
            return true;
        if (strcmp(name, entity->new_key) == 0)
            return !element->first_child ||
                   axl_entity_set(in, name, "name", axl_call_text(element));
    }
    const struct axl_tag *tag = entity->tags;
    while (tag->name && strcmp(tag->name, name) != 0)
        tag++;
    if (tag->read)
        return tag->read(in, tag, element);
    if (tag->field)
        return tag->write || axl_read_plain(in, tag, element);
    if (!axl_entity_has_value(element))
        return true;
    if (!axl_is_default(entity, element))
        in->dropped = name;
    return tag->name || strcmp(entity->ignored, "*") == 0 ||
           axl_schema_is_in(entity->ignored, element->name) ||
           axl_call_fail(in->call, AXL_INVALID_VALUE, "%s is not a supported tag of %s", name,
                         entity->element);
}

static bool axl_read_object(struct axl_call *call, const struct xml_node *parent,
                            struct axl_input *in)
{
    const struct axl_entity *entity = call->entity;
    *in = (struct axl_input){.call = call,
                             .object = rpc_message_new(call->arena, entity->kind->type),
                             .parent = parent};
    if (xml_node_child_count(parent) > AXL_TAGS_MAX)
        return axl_call_fail(call, AXL_INVALID_VALUE, "more than %d tags", AXL_TAGS_MAX);
    for (const struct axl_tag *tag = entity->tags; tag->name; tag++)
        if (parent != call->arguments && tag->add_default)
            (void)axl_entity_set(in, tag->name, tag->field, tag->add_default);
    for (const struct xml_node *element = xml_node_child(parent, NULL, NULL); element;
         element = xml_node_next(element, NULL, NULL))
        if (!axl_read_element(in, element))
            return false;
    return !entity->complete || entity->complete(in);
}

/* ---- The admin API ---------------------------------------------------------------------- */

void axl_object_ask(struct axl_call *call, const struct object_kind *kind, const char *method,
                    const char *name, axl_call_then_fn then)
{
    Admin__ObjectRequest request = ADMIN__OBJECT_REQUEST__INIT;
    request.name = arena_text(call->arena, span_text(name));
    axl_call_ask(call, kind->service, method, &request, kind->type, then);
}

void axl_object_save(const struct axl_input *in, const struct object_kind *kind,
                     const char *name, axl_call_then_fn then)
{
    struct axl_call *call = in->call;
    void *request = rpc_message_new(call->arena, kind->request);
    *object_value_name(request) =
        name ? arena_text(call->arena, span_text(name)) : *object_value_name(in->object);
    *(void **)object_value_at(request, "object") = in->object;
    *(char *const **)object_value_at(request, "fields") = in->fields;
    *object_value_count_at(request, "fields") = in->field_count;
    axl_call_ask(call, kind->service, name ? "Update" : "Create", request, kind->type, then);
}

void axl_object_finish_uuid(struct axl_call *call, const void *object)
{
    const char *uuid = *object_value_uuid(object);
    if (!uuid[0]) /* a singleton that was never stored */
        uuid = axl_call_derive_uuid(call->arena, "singleton", *object_value_name(object));
    axl_call_finish_text(call, axl_call_uuid(call->arena, uuid));
}

struct axl_walk {
    const struct object_kind *kind;
    axl_object_each_fn each;
    void (*done)(struct axl_call *call);
};

static void axl_walk_page(struct axl_call *call, const void *page);

static void axl_walk_from(struct axl_call *call, char *token)
{
    Admin__ListObjectsRequest request = ADMIN__LIST_OBJECTS_REQUEST__INIT;
    request.page_size = AXL_PAGE_SIZE;
    request.page_token = token;
    axl_call_ask(call, call->walk->kind->service, "List", &request, call->walk->kind->list,
                 axl_walk_page);
}

static void axl_walk_page(struct axl_call *call, const void *page)
{
    CLEANUP(arena_done) struct arena scratch = {0};
    void *const *objects = *(void *const **)object_value_at(page, "objects");
    char *token = *(char **)object_value_at(page, "next_page_token");
    const size_t count = *object_value_count_at(page, "objects");
    bool wants_more = true;
    for (size_t i = 0; i < count && wants_more; i++) {
        wants_more = call->walk->each(call, objects[i], &scratch);
        arena_reset(&scratch);
    }
    if (wants_more && token[0])
        axl_walk_from(call, token);
    else
        call->walk->done(call);
}

void axl_object_walk(struct axl_call *call, const struct object_kind *kind,
                     axl_object_each_fn each, void (*done)(struct axl_call *call))
{
    call->walk = arena_zeroed(call->arena, sizeof(*call->walk));
    *call->walk = (struct axl_walk){kind, each, done};
    axl_walk_from(call, arena_text(call->arena, SPAN("")));
}

/* ---- The operations --------------------------------------------------------------------- */

static const char *axl_entity_target(struct axl_call *call, const struct axl_entity *entity)
{
    if (entity->target)
        return entity->target(call);
    return entity->key ? axl_call_target(call, entity->key) : OBJECT_SINGLETON_NAME;
}

static axl_call_then_fn axl_entity_saved(const struct axl_entity *entity)
{
    return entity->saved ? entity->saved : axl_object_finish_uuid;
}

static void axl_add(struct axl_call *call, const struct axl_entity *entity)
{
    const struct xml_node *element = xml_node_child(call->arguments, entity->element, NULL);
    struct axl_input in;
    if (!axl_call_child_text(element, entity->key)[0])
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "%s/%s is required", entity->element,
                            entity->key);
    else if (axl_read_object(call, element, &in))
        axl_object_save(&in, entity->kind, NULL, axl_entity_saved(entity));
}

static void axl_got(struct axl_call *call, const void *object)
{
    axl_record_finish(call, axl_record_of(call, object, false, call->arena));
}

static void axl_get(struct axl_call *call, const struct axl_entity *entity)
{
    const char *target = axl_entity_target(call, entity);
    if (target)
        axl_object_ask(call, entity->kind, "Get", target, axl_got);
}

static bool axl_list_object(struct axl_call *call, const void *object, struct arena *scratch)
{
    return axl_record_list_add(call->state, axl_record_of(call, object, true, scratch));
}

static void axl_listed(struct axl_call *call)
{
    axl_record_list_finish(call->state);
}

static void axl_list(struct axl_call *call, const struct axl_entity *entity)
{
    struct axl_list *list = axl_record_list_begin(call);
    if (!list)
        return;
    call->state = list;
    if (entity->kind == &kinds_directory_user)
        axl_user_list_find(list, axl_list_object, axl_listed);
    else
        axl_object_walk(call, entity->kind, axl_list_object, axl_listed);
}

static void axl_update(struct axl_call *call, const struct axl_entity *entity)
{
    const char *target = axl_entity_target(call, entity);
    struct axl_input in;
    if (!target || !axl_read_object(call, call->arguments, &in))
        return;
    if (in.field_count > 0)
        axl_object_save(&in, entity->kind, target, axl_entity_saved(entity));
    else if (in.dropped && !in.has_effect)
        (void)axl_call_fail(call, AXL_INVALID_VALUE,
                            "%.100s is not supported, and the request changes nothing else",
                            in.dropped);
    else
        axl_object_ask(call, entity->kind, "Get", target, axl_entity_saved(entity));
}

/* A change takes effect when it is stored, so there is nothing left to apply or restart. */
static void axl_apply(struct axl_call *call, const struct axl_entity *entity)
{
    const char *target = axl_entity_target(call, entity);
    if (target)
        axl_object_ask(call, entity->kind, "Get", target, axl_object_finish_uuid);
}

static void axl_remove(struct axl_call *call, const struct axl_entity *entity)
{
    const char *target = axl_entity_target(call, entity);
    if (target)
        axl_object_ask(call, entity->kind, "Delete", target, axl_object_finish_uuid);
}

bool axl_object_run(struct axl_call *call)
{
    static const struct {
        const char *prefix;
        void (*run)(struct axl_call *call, const struct axl_entity *entity);
        bool needs_key, needs_device;
    } verbs[] = {{"add", axl_add, true, false},       {"get", axl_get, false, false},
                 {"list", axl_list, true, false},     {"update", axl_update, false, false},
                 {"remove", axl_remove, true, false}, {"apply", axl_apply, true, true},
                 {"reset", axl_apply, true, true},    {"restart", axl_apply, true, true}};
    const struct span name = call->arguments->name;
    for (size_t i = 0; i < COUNT_OF(verbs); i++) {
        const struct span prefix = span_text(verbs[i].prefix);
        for (const struct axl_entity *e = axl_entity_table; e->name; e++) {
            if (!span_has_prefix(name, prefix) ||
                !span_is(span_from(name, prefix.size), e->name) ||
                (verbs[i].needs_key && !e->key) || (verbs[i].needs_device && !e->is_device))
                continue;
            call->entity = e;
            verbs[i].run(call, e);
            return true;
        }
    }
    return false;
}
