/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_compare.h"

#include <string.h>

#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/object/object_edit.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/configuration.rpc.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "proto/rpc/rpc_table.h"

static const struct object_kind *compare_kind_of(const char *service)
{
    const struct object_kind *kind = NULL;

    for (size_t n = 0; (kind = object_kind_at(n)); n++)
        if (kind->service && strcmp(kind->service, service) == 0)
            break;
    return kind;
}

/* A comparison must not confirm a guessed secret. */
static bool compare_has_public_fields(const struct object_kind *kind, char *const *fields,
                                      size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct object_field *field = object_kind_field(kind, span_text(fields[i]));
        if (!field || strcmp(field->name, fields[i]) != 0 ||
            (field->flags & (OBJECT_SECRET | OBJECT_PASSWORD | OBJECT_INPUT_ONLY)))
            return false;
    }
    return true;
}

static void compare_update(struct rpc_call *call, const struct object_kind *kind, void *update)
{
    CLEANUP(object_batch_done) struct object_batch unused = {0};
    Admin__ObjectComparison answer = ADMIN__OBJECT_COMPARISON__INIT;
    char **fields = *(char ***)object_value_at(update, "fields");
    const size_t count = object_value_count(update, "fields");
    const void *wanted = NULL;

    memcpy(&wanted, object_value_at(update, "object"), sizeof(wanted));
    if (!wanted || !compare_has_public_fields(kind, fields, count)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the update has no object, or a field that is unknown or never returned");
        return;
    }
    const void *stored = object_rpc_read(call, kind, *object_value_name(update));
    if (!stored)
        return;
    struct object_edit edit = {.view = services_context_view(call),
                               .arena = &call->arena,
                               .batch = &unused,
                               .kind = kind,
                               .former = stored,
                               .object = object_value_clone(stored, &call->arena),
                               .role = call->caller.role,
                               .node = services_context_of(call)->node};
    const void *shown = object_rpc_public(call, kind, stored);
    const bool is_accepted =
        object_rules_merge(kind, edit.object, wanted, fields, count, false, &edit.error) &&
        object_edit_stage(&edit);

    answer.equal_fields = arena_zeroed(&call->arena, (count + 1) * sizeof(char *));
    for (size_t i = 0; is_accepted && i < count; i++)
        if (object_value_equal(edit.object, shown, fields[i]))
            answer.equal_fields[answer.n_equal_fields++] = fields[i];
    rpc_call_finish(call, &answer.base);
}

static void compare_handle(struct rpc_call *call, const Admin__CompareObjectRequest *request)
{
    const struct object_kind *kind = compare_kind_of(request->service);
    ProtobufCMessage *update = NULL;

    if (!services_context_has_directory(call))
        return;
    if (!kind ||
        rpc_message_unpack(kind->request, span_of(request->update.data, request->update.len),
                           &call->arena, &update) < 0)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the service has no objects, or the update is malformed");
    else if (!rpc_table_allows(&(struct rpc_method){.role = kind->read_role},
                               call->caller.role))
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL, "this role may not read a %s",
                      kind->title);
    else
        compare_update(call, kind, update);
}

static const struct rpc_method compare_methods[] = {
    ADMIN_METHOD(ConfigurationService_Compare, VIEWER, compare_handle),
};

const struct services_module admin_compare_module = {SERVICES_METHODS(compare_methods)};
