/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/scim/scim_patch.h"

#include "proto/scim/scim_value.h"

enum patch_verb { PATCH_ADD, PATCH_REPLACE, PATCH_REMOVE };

struct scim_patch_op {
    struct scim_patch_op *next;
    enum patch_verb verb;
    struct scim_filter_target target;
    json_t *value; /* from scim_value_read(); NULL: a removal without values */
};

void scim_patch_done(struct scim_patch *patch)
{
    for (const struct scim_patch_op *op = patch->first; op; op = op->next)
        json_decref(op->value);
    arena_done(&patch->arena);
    *patch = (struct scim_patch){0};
}

/* ---- Parsing ---------------------------------------------------------------------------- */

static bool patch_append(struct scim_patch *patch, enum patch_verb verb,
                         struct scim_filter_target target, const json_t *value,
                         struct scim_error *error)
{
    const struct scim_schema_attribute *attribute =
        target.part ? target.part : scim_schema_last(&target.path);
    const bool has_value =
        verb != PATCH_REMOVE || ((attribute->flags & SCIM_SCHEMA_MULTI) && !target.filter &&
                                 value && !json_is_null(value));

    if (verb == PATCH_REMOVE && (attribute->flags & SCIM_SCHEMA_REQUIRED))
        return scim_error_set(error, 400, "mutability", "%s is required", attribute->name);
    json_t *read = has_value ? scim_value_read(attribute, value, error) : NULL;
    if (has_value && !read)
        return false;
    struct scim_patch_op *op = arena_zeroed(&patch->arena, sizeof(*op));
    *op = (struct scim_patch_op){.verb = verb, .target = target, .value = read};
    *(patch->last ? &patch->last->next : &patch->first) = op;
    patch->last = op;
    patch->count++;
    return true;
}

/* An object for a complex attribute changes only the parts that it has. The parts of a
 * reference belong together. */
/* NOLINTNEXTLINE(misc-no-recursion): the schema has SCIM_SCHEMA_DEPTH_MAX levels */
static bool patch_expand(struct scim_patch *patch, enum patch_verb verb,
                         struct scim_filter_target target, const json_t *value,
                         struct scim_error *error)
{
    const struct scim_schema_attribute *last = scim_schema_last(&target.path);

    if (verb == PATCH_REMOVE || !json_is_object(value) || !last->parts ||
        (last->flags & SCIM_SCHEMA_MULTI) || scim_schema_find(last->parts, SPAN("$ref")))
        return patch_append(patch, verb, target, value, error);
    target.path.count++;
    for (const struct scim_schema_attribute *part = last->parts; part->name; part++) {
        const json_t *given = scim_value_find(value, part->name);
        target.path.at[target.path.count - 1] = part;
        if (given && !patch_expand(patch, verb, target, given, error))
            return false;
    }
    return true;
}

static bool patch_parse_without_path(struct scim_patch *patch, enum patch_verb verb,
                                     json_t *values, struct scim_error *error)
{
    if (verb == PATCH_REMOVE)
        return scim_error_set(error, 400, "noTarget", "remove needs a path");
    if (!json_is_object(values))
        return scim_error_set(error, 400, "invalidValue",
                              "without a path, the value must be an object");
    for (void *at = json_object_iter(values); at && patch->count <= SCIM_PATCH_OPS_MAX;
         at = json_object_iter_next(values, at)) {
        const char *path = json_object_iter_key(at);
        const json_t *value = json_object_iter_value(at);
        struct scim_filter_target target;
        if (scim_filter_parse_target(patch->schema, span_text(path), &patch->arena, &target,
                                     error) &&
            !(target.path.at[0]->flags & SCIM_SCHEMA_READ_ONLY) &&
            !patch_expand(patch, verb, target, value, error))
            scim_error_keep_first(&patch->flaw, error);
    }
    return true;
}

static bool patch_parse_op(struct scim_patch *patch, const json_t *op, struct scim_error *error)
{
    static const char *const verbs[] = {"add", "replace", "remove"};
    const struct span name = span_text(json_string_value(scim_value_find(op, "op")));
    const json_t *path = scim_value_find(op, "path");
    json_t *value = scim_value_find(op, "value");
    enum patch_verb verb = PATCH_ADD;
    struct scim_filter_target target;

    while (verb <= PATCH_REMOVE && !scim_schema_is_name(name, verbs[verb]))
        verb++;
    if (verb > PATCH_REMOVE)
        return scim_error_set(error, 400, "invalidSyntax", "op must be add, replace or remove");
    if (!value && verb != PATCH_REMOVE)
        return scim_error_set(error, 400, "invalidValue", "%s needs a value", verbs[verb]);
    if (!path || json_is_null(path))
        return patch_parse_without_path(patch, verb, value, error);
    if (!json_is_string(path))
        return scim_error_set(error, 400, "invalidPath", "path must be a text");
    if (!scim_filter_parse_target(patch->schema, span_text(json_string_value(path)),
                                  &patch->arena, &target, error)) {
        if (!patch->unknown.status)
            (void)scim_error_set(&patch->unknown, 400, "invalidPath",
                                 "the path %.256s names no attribute", json_string_value(path));
        return true;
    }
    if (target.path.at[0]->flags & SCIM_SCHEMA_READ_ONLY)
        return scim_error_set(error, 400, "mutability", "%s is read-only",
                              target.path.at[0]->name);
    return patch_expand(patch, verb, target, value, error);
}

bool scim_patch_parse(struct scim_patch *patch, const struct scim_schema *schema,
                      const json_t *message, struct scim_error *error)
{
    const json_t *ops = scim_value_find(message, "Operations");

    patch->schema = schema;
    if (json_array_size(ops) == 0)
        return scim_error_set(error, 400, "invalidSyntax", "Operations must list operations");
    const size_t count = json_array_size(ops);
    for (size_t i = 0; i < count && MAX(count, patch->count) <= SCIM_PATCH_OPS_MAX; i++) {
        struct scim_error refusal = {0};
        if (!patch_parse_op(patch, json_array_get(ops, i), &refusal))
            scim_error_keep_first(&patch->flaw, &refusal);
    }
    if (MAX(count, patch->count) > SCIM_PATCH_OPS_MAX)
        return scim_error_set(error, 413, NULL, "a request has at most 1,000 operations");
    if (patch->count > 0 || (!patch->flaw.status && !patch->unknown.status))
        return true;
    *error = patch->flaw.status ? patch->flaw : patch->unknown;
    return false;
}

/* ---- Applying --------------------------------------------------------------------------- */

static void patch_set(json_t *object, const char *name, const json_t *value)
{
    if (value && !json_is_null(value))
        (void)json_object_set_new(object, name, json_deep_copy(value));
    else
        (void)json_object_del(object, name);
}

static void patch_collect(const json_t *items, json_t *names)
{
    for (size_t i = 0; i < json_array_size(items); i++)
        (void)json_object_set_new(names, scim_value_text(json_array_get(items, i), "value"),
                                  json_true());
}

/* A new primary value replaces the former one. */
static void patch_keep_primary(json_t *items, const json_t *changed)
{
    if (!json_is_true(json_object_get(changed, "primary")))
        return;
    for (size_t i = 0; i < json_array_size(items); i++) {
        json_t *item = json_array_get(items, i);
        if (item != changed && json_is_true(json_object_get(item, "primary")))
            patch_set(item, "primary", json_false());
    }
}

static void patch_add_items(const struct scim_patch_op *op, json_t *items)
{
    const bool is_long = scim_schema_last(&op->target.path)->flags & SCIM_SCHEMA_UNLIMITED;

    for (size_t i = 0; i < json_array_size(op->value); i++) {
        const json_t *item = json_array_get(op->value, i);
        bool is_known = false;
        for (size_t k = 0; !is_long && k < json_array_size(items); k++)
            is_known |= json_equal(item, json_array_get(items, k));
        if (is_known)
            continue;
        json_t *copy = json_deep_copy(item);
        (void)json_array_append_new(items, copy);
        patch_keep_primary(items, copy);
    }
}

/* Returns the remaining items, as a new reference. */
static json_t *patch_remove_items(const struct scim_patch_op *op, const json_t *items)
{
    json_auto_t *names = json_object();
    json_t *rest = json_array();

    patch_collect(op->value, names);
    for (size_t i = 0; i < json_array_size(items); i++) {
        json_t *item = json_array_get(items, i);
        if (op->target.filter ? !scim_filter_matches(op->target.filter, item)
                              : !json_object_get(names, scim_value_text(item, "value")))
            (void)json_array_append(rest, item);
    }
    return rest;
}

/* Adds an item that the filter asks for, and returns whether that was possible. */
static bool patch_add_match(const struct scim_filter_target *target, json_t *items)
{
    json_auto_t *item = json_object();

    for (const struct scim_schema_attribute *part = scim_schema_last(&target->path)->parts;
         target->filter && part->name; part++) {
        const char *text = scim_filter_required(target->filter, part->name);
        if (text && (part->flags & SCIM_SCHEMA_BOOLEAN))
            patch_set(item, part->name,
                      json_boolean(scim_schema_is_name(span_text(text), "true")));
        else if (text)
            (void)json_object_set_new(item, part->name, json_string(text));
    }
    return (!target->filter || scim_filter_matches(target->filter, item)) &&
           json_array_append(items, item) == 0;
}

/* Returns whether any item was selected. */
static bool patch_change_items(const struct scim_patch_op *op, json_t *items)
{
    bool has_match = false;

    for (size_t i = 0; i < json_array_size(items); i++) {
        json_t *item = json_array_get(items, i);
        if (op->target.filter && !scim_filter_matches(op->target.filter, item))
            continue;
        has_match = true;
        if (op->target.part) {
            patch_set(item, op->target.part->name, op->value);
        } else {
            if (op->verb == PATCH_REPLACE)
                (void)json_object_clear(item);
            (void)json_object_update(item, json_array_get(op->value, 0));
        }
        patch_keep_primary(items, item);
    }
    return has_match;
}

/* Whether the operation reads the values that its attribute has. */
static bool patch_reads_items(const struct scim_patch_op *op)
{
    return op->target.filter || op->target.part || (op->verb == PATCH_REMOVE && op->value);
}

/* The member of an object, which is made if it is missing. */
static json_t *patch_member(json_t *object, const struct scim_schema_attribute *attribute)
{
    if (!json_object_get(object, attribute->name))
        (void)json_object_set_new(object, attribute->name,
                                  attribute->flags & SCIM_SCHEMA_MULTI ? json_array()
                                                                       : json_object());
    return json_object_get(object, attribute->name);
}

static bool patch_apply_op(const struct scim_patch_op *op, json_t *object, size_t *comparisons,
                           struct scim_error *error)
{
    const struct scim_filter_target *target = &op->target;
    const struct scim_schema_attribute *last = scim_schema_last(&target->path);

    for (size_t i = 0; i + 1 < target->path.count; i++)
        object = patch_member(object, target->path.at[i]);
    if (!patch_reads_items(op)) {
        if (op->verb == PATCH_ADD && (last->flags & SCIM_SCHEMA_MULTI))
            patch_add_items(op, patch_member(object, last));
        else
            patch_set(object, last->name, op->value);
        return true;
    }
    json_t *items = patch_member(object, last);
    *comparisons +=
        json_array_size(items) * (target->filter ? scim_filter_cost(target->filter) : 1);
    if (*comparisons > SCIM_PATCH_COMPARISONS_MAX)
        return scim_error_set(error, 400, "tooMany",
                              "the paths need too many comparisons; send fewer operations");
    if (op->verb == PATCH_REMOVE && !target->part)
        return json_object_set_new(object, last->name, patch_remove_items(op, items)) == 0 ||
               scim_error_set(error, 500, NULL, "the values of %s cannot be removed",
                              last->name);
    if (patch_change_items(op, items) || op->verb == PATCH_REMOVE || json_is_null(op->value))
        return true;
    return (target->part && patch_add_match(target, items) && patch_change_items(op, items)) ||
           scim_error_set(error, 400, "noTarget", "no value of %s matches the path",
                          last->name);
}

/* Such a list is refused at the end, so its values are not compared with each other. */
static bool patch_is_overfull(const struct scim_patch_op *op, const json_t *resource)
{
    const struct scim_schema_attribute *first = op->target.path.at[0];

    return !(first->flags & SCIM_SCHEMA_UNLIMITED) &&
           json_array_size(json_object_get(resource, first->name)) >
               (size_t)2 * SCIM_SCHEMA_VALUES_MAX;
}

json_t *scim_patch_apply(const struct scim_patch *patch, const json_t *resource,
                         struct scim_error *flaw)
{
    json_auto_t *copy = json_deep_copy(resource);
    size_t comparisons = 0;

    *flaw = patch->flaw;
    for (const struct scim_patch_op *op = patch->first; op; op = op->next) {
        struct scim_error refusal;
        if (patch_is_overfull(op, copy) || patch_apply_op(op, copy, &comparisons, &refusal))
            continue;
        if (comparisons > SCIM_PATCH_COMPARISONS_MAX) {
            *flaw = refusal;
            return NULL;
        }
        scim_error_keep_first(flaw, &refusal);
    }
    return scim_value_read_over(patch->schema, copy, resource, flaw);
}

bool scim_patch_names_values(const struct scim_patch *patch, const char *attribute,
                             json_t *names)
{
    for (const struct scim_patch_op *op = patch->first; op; op = op->next) {
        if (strcmp(op->target.path.at[0]->name, attribute) != 0)
            continue;
        const char *named =
            op->target.filter ? scim_filter_required(op->target.filter, "value") : NULL;
        if (!named &&
            (op->target.filter || op->target.part || op->verb == PATCH_REPLACE || !op->value))
            return false;
        if (named)
            (void)json_object_set_new(names, named, json_true());
        if (json_is_string(op->value))
            (void)json_object_set_new(names, json_string_value(op->value), json_true());
        patch_collect(op->value, names);
    }
    return true;
}
