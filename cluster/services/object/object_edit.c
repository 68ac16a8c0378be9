/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/object/object_edit.h"

#include <stdio.h>

#include "base/util/err.h"
#include "cluster/services/core/services_module.h"
#include "proto/rpc/object/object_rules.h"

const struct object_hooks *object_edit_hooks(const struct object_kind *kind)
{
    static const struct object_hooks none;
    const struct services_module *module = NULL;

    for (size_t i = 0; (module = services_module_at(i)); i++)
        for (size_t k = 0; k < module->hook_count; k++)
            if (module->hooks[k].kind == kind)
                return &module->hooks[k];
    return &none;
}

int object_edit_read(const struct statedb_view *view, const struct object_kind *kind,
                     struct span name, struct arena *arena, void *ret_object)
{
    const struct object_hooks *hooks = object_edit_hooks(kind);
    return hooks->read ? hooks->read(view, name, arena, ret_object)
                       : object_store_read(view, kind, name, arena, ret_object);
}

int object_edit_list(const struct statedb_view *view, const struct object_kind *kind,
                     struct span after, object_store_fn each, void *arg)
{
    const struct object_hooks *hooks = object_edit_hooks(kind);
    return hooks->list ? hooks->list(view, after, each, arg)
                       : object_store_list(view, kind, SPAN(""), after, each, arg);
}

/* Normalizes a reference to the referenced object's own spelling of its name. */
static bool edit_resolve(struct object_edit *edit, const struct object_field *field,
                         char **name)
{
    const struct object_kind *kind = object_kind_by_id(field->refers);
    void *found = NULL;
    char hint[sizeof(edit->error.hint)];

    if (!(*name)[0])
        return true;
    const int rc = object_store_read(edit->view, kind, span_text(*name), edit->arena, &found);
    if (rc == 1) {
        *name = *object_value_name(found);
        return true;
    }
    if (rc < 0)
        return object_value_fail(&edit->error, rpc_status_of_err(rc), NULL,
                                 "the store cannot be read: %s", err_name(rc));
    if (strpbrk(*name, "()=")) /* its content, such as an LDAP filter, in place of its name */
        (void)snprintf(hint, sizeof(hint),
                       "give the name of one; see presencectl %s add --help", kind->noun);
    else
        (void)snprintf(hint, sizeof(hint), "create it first: presencectl %s add %.100s",
                       kind->noun, *name);
    return object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION, hint,
                             "there is no %s %.200s", kind->title, *name);
}

static bool edit_resolve_all(struct object_edit *edit)
{
    for (size_t i = 0; i < edit->kind->field_count; i++) {
        const struct object_field *field = &edit->kind->fields[i];
        if (!field->refers)
            continue;
        char **names = object_value_at(edit->object, field->name);
        if (object_value_count_at(edit->object, field->name))
            names = *(char ***)object_value_at(edit->object, field->name);
        for (size_t k = 0; k < object_value_count(edit->object, field->name); k++)
            if (!edit_resolve(edit, field, &names[k]))
                return false;
    }
    return true;
}

bool object_edit_put(struct object_edit *edit)
{
    const struct object_kind *kind = edit->kind;
    const struct span former_name =
        edit->former ? span_text(*object_value_name(edit->former)) : SPAN_NONE;

    if (!edit->object) {
        edit->op = object_batch_delete(edit->batch, kind, former_name);
        return true;
    }
    if (object_kind_is_singleton(kind)) {
        edit->op = object_batch_put(edit->batch, kind, edit->object, OBJECT_BATCH_PUT);
        return true;
    }
    edit->op = object_batch_put(edit->batch, kind, edit->object,
                                edit->former ? OBJECT_BATCH_REPLACE : OBJECT_BATCH_CREATE);
    char *former_key = object_store_key(kind, former_name, &edit->batch->arena);
    if (edit->former && strcmp(former_key, edit->op->key) != 0)
        edit->op->former_key = former_key;
    return true;
}

bool object_edit_stage(struct object_edit *edit)
{
    const struct object_hooks *hooks = object_edit_hooks(edit->kind);

    if (edit->object &&
        ((hooks->prepare && !hooks->prepare(edit)) ||
         !object_rules_check(edit->kind, edit->object, edit->arena, &edit->error) ||
         !edit_resolve_all(edit)))
        return false;
    return hooks->stage ? hooks->stage(edit) : object_edit_put(edit);
}

bool object_edit_is_unchanged(const struct object_edit *edit)
{
    if (!edit->former || !edit->object || edit->password ||
        !object_value_equal(edit->former, edit->object, "name"))
        return false;
    for (size_t i = 0; i < edit->kind->field_count; i++)
        if (!object_value_equal(edit->former, edit->object, edit->kind->fields[i].name))
            return false;
    return true;
}
