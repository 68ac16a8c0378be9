/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/object/object_batch.h"

#include <stdio.h>

#include "base/sys/entropy.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"

void object_batch_done(struct object_batch *batch)
{
    arena_wipe(&batch->arena);
    free(batch->ops);
    *batch = (struct object_batch){0};
}

static size_t batch_size(const struct object_batch *batch)
{
    if (batch->count == 0)
        return 0;
    return batch->size + store__object_op__get_packed_size(batch->ops[batch->count - 1]);
}

static Store__ObjectOp *batch_add(struct object_batch *batch, const struct object_kind *kind,
                                  struct span name, Store__ObjectOp__Mode mode)
{
    Store__ObjectOp *op = RPC_MESSAGE_NEW(&batch->arena, store__object_op);

    op->mode = mode;
    op->kind = kind->id;
    op->key = object_store_key(kind, name, &batch->arena);
    op->is_required = true;
    if (batch->count == batch->capacity) {
        batch->capacity = batch->capacity * 2 + 4;
        batch->ops = mem_resized(batch->ops, batch->capacity, sizeof(void *));
    }
    batch->size = batch_size(batch);
    batch->ops[batch->count++] = op;
    return op;
}

/* RFC 9562, 5.4. */
static char *batch_new_uuid(struct arena *arena)
{
    enum { UUID_BYTES = 16, UUID_SIZE = 37 };
    uint8_t bytes[UUID_BYTES];
    char digits[2 * UUID_BYTES];
    char *uuid = arena_zeroed(arena, UUID_SIZE);

    entropy_fill(bytes, sizeof(bytes));
    bytes[6] = (uint8_t)((bytes[6] & 0x0fU) | 0x40U);
    bytes[8] = (uint8_t)((bytes[8] & 0x3fU) | 0x80U);
    (void)hex_write(span_of(bytes, sizeof(bytes)), digits);
    (void)snprintf(uuid, UUID_SIZE, "%.8s-%.4s-%.4s-%.4s-%.12s", digits, digits + 8,
                   digits + 12, digits + 16, digits + 20);
    return uuid;
}

/* Copies an array of pointers and appends one. */
static void *batch_append(struct arena *arena, const void *items, size_t *count,
                          const void *item)
{
    const void **grown = arena_zeroed(arena, (*count + 1) * sizeof(void *));
    if (*count > 0)
        memcpy(grown, items, *count * sizeof(void *));
    grown[(*count)++] = item;
    return grown;
}

void object_batch_index(struct object_batch *batch, Store__ObjectOp *op, uint32_t index,
                        const char *value, bool is_unique)
{
    Store__ObjectKey *entry = RPC_MESSAGE_NEW(&batch->arena, store__object_key);

    entry->index = index;
    entry->value = arena_text(&batch->arena, span_text(value));
    entry->is_unique = is_unique;
    op->row->keys = batch_append(&batch->arena, op->row->keys, &op->row->n_keys, entry);
}

static void batch_link_value(struct object_batch *batch, Store__ObjectOp *op,
                             const struct object_field *field, uint32_t index,
                             struct span value)
{
    struct arena *arena = &batch->arena;

    if (field->flags & (OBJECT_UNIQUE | OBJECT_INDEXED))
        object_batch_index(batch, op, index,
                           object_store_key(object_kind_by_id(op->kind), value, arena),
                           field->flags & OBJECT_UNIQUE);
    if (!field->refers)
        return;
    Store__ObjectReference *to = RPC_MESSAGE_NEW(arena, store__object_reference);
    to->kind = field->refers;
    to->key = object_store_key(object_kind_by_id(field->refers), value, arena);
    op->row->references = batch_append(arena, op->row->references, &op->row->n_references, to);
}

Store__ObjectOp *object_batch_put(struct object_batch *batch, const struct object_kind *kind,
                                  const void *object, Store__ObjectOp__Mode mode)
{
    static const char *const in_row[] = {"name", "uuid", "version", "notice"};
    struct arena *arena = &batch->arena;
    const struct span name = span_text(*object_value_name(object));
    const struct span uuid = span_text(*object_value_uuid(object));
    Store__ObjectOp *op = batch_add(batch, kind, name, mode);
    ProtobufCMessage *data = object_value_clone(object, arena);

    op->expected_version = mode == OBJECT_BATCH_CREATE ? 0 : *object_value_version(object);
    op->row = RPC_MESSAGE_NEW(arena, store__object_row);
    op->row->name = arena_text(arena, name);
    op->row->uuid = uuid.size || !kind->noun ? arena_text(arena, uuid) : batch_new_uuid(arena);
    for (size_t i = 0; i < COUNT_OF(in_row); i++)
        object_value_clear(data, in_row[i]);
    for (size_t i = 0; i < kind->field_count; i++) {
        const struct object_field *field = &kind->fields[i];
        if (field->flags & OBJECT_PASSWORD)
            object_value_clear(data, field->name);
        if (!field->refers && !(field->flags & (OBJECT_UNIQUE | OBJECT_INDEXED)))
            continue;
        for (size_t k = 0; k < object_value_count(object, field->name); k++) {
            const struct span value =
                span_text(object_value_text(object, field->name, k, arena));
            if (value.size > 0)
                batch_link_value(batch, op, field, object_value_field(object, field->name)->id,
                                 value);
        }
    }
    op->row->data.len = protobuf_c_message_get_packed_size(data);
    op->row->data.data = arena_zeroed(arena, op->row->data.len);
    (void)protobuf_c_message_pack(data, op->row->data.data);
    return op;
}

Store__ObjectOp *object_batch_delete(struct object_batch *batch, const struct object_kind *kind,
                                     struct span name)
{
    return batch_add(batch, kind, name, STORE__OBJECT_OP__MODE__DELETE);
}

bool object_batch_is_full(const struct object_batch *batch)
{
    return batch->count >= OBJECT_BATCH_OPS_FULL || batch_size(batch) >= OBJECT_BATCH_SIZE_FULL;
}

const Store__Command *object_batch_command(struct object_batch *batch)
{
    store__object_change__init(&batch->change);
    store__command__init(&batch->command);
    batch->change.ops = batch->ops;
    batch->change.n_ops = batch->count;
    batch->command = *STORE_COMMAND(OBJECT_CHANGE, object_change, &batch->change);
    return &batch->command;
}

/* ---- Outcomes --------------------------------------------------------------------------- */

bool object_batch_explain(const struct object_kind *kind, const char *name,
                          const Store__ObjectRefusal *refusal, struct object_error *error)
{
    const struct object_kind *other = object_kind_by_id(refusal->kind);
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field(kind->type, refusal->index);
    const char *title = other ? other->title : "object";
    const char *noun = other ? other->noun : NULL;
    char hint[sizeof(error->hint)] = "";

    switch (refusal->reason) {
    case STORE__OBJECT_REFUSAL__REASON__DUPLICATE_KEY:
        return object_value_fail(error, RPC_STATUS_ALREADY_EXISTS, NULL,
                                 "%s %.150s already has this %s", title, refusal->key,
                                 field ? field->name : "name");
    case STORE__OBJECT_REFUSAL__REASON__MISSING_REFERENCE:
        if (noun)
            (void)snprintf(hint, sizeof(hint), "presencectl %s add", noun);
        return object_value_fail(error, RPC_STATUS_FAILED_PRECONDITION, hint,
                                 "there is no %s %.150s", title, refusal->key);
    case STORE__OBJECT_REFUSAL__REASON__REFERENCED:
        if (noun)
            (void)snprintf(hint, sizeof(hint),
                           "change or remove that first: presencectl %s list", noun);
        return object_value_fail(error, RPC_STATUS_FAILED_PRECONDITION, hint,
                                 "%s %.150s is in use by %s %.150s", kind->title, name, title,
                                 refusal->key);
    case STORE__OBJECT_REFUSAL__REASON__GUEST:
        return object_value_fail(
            error, RPC_STATUS_FAILED_PRECONDITION, "presencectl guest show",
            "%.150s is a guest, and a guest has no directory entry", refusal->key);
    case STORE__OBJECT_REFUSAL__REASON__HOMED_AT_PEER:
        return object_value_fail(
            error, RPC_STATUS_ALREADY_EXISTS, "run presencectl user move there",
            "peer cluster %.64s is already home to %.150s", refusal->key, name);
    default:
        (void)snprintf(hint, sizeof(hint), "presencectl domain add %.150s", refusal->key);
        return object_value_fail(error, RPC_STATUS_FAILED_PRECONDITION, hint,
                                 "the cluster does not serve the domain %.200s", refusal->key);
    }
}

bool object_batch_explain_stale(const struct object_kind *kind, const char *name,
                                struct object_error *ret_error)
{
    return object_value_fail(ret_error, RPC_STATUS_ABORTED, "read it again and repeat",
                             "%s %.200s was changed by someone else: the version is stale",
                             kind->title, name);
}

bool object_batch_outcome(const struct object_batch *batch, const Store__Result *result,
                          size_t n, struct object_error *ret_error)
{
    const Store__ObjectOp *op = batch->ops[n];
    const struct object_kind *kind = object_kind_by_id(op->kind);
    const char *name = op->former_key[0] ? op->former_key : op->key;

    for (size_t i = 0; i < result->n_refusals; i++)
        if (result->refusals[i]->op == n)
            return object_batch_explain(kind, op->rename ? op->key : name, result->refusals[i],
                                        ret_error);
    switch (n < result->n_rows ? result->rows[n] : STORE__RESULT__OUTCOME__MALFORMED) {
    case STORE__RESULT__OUTCOME__DONE:
        return true;
    case STORE__RESULT__OUTCOME__EXISTS:
        return object_value_fail(ret_error, RPC_STATUS_ALREADY_EXISTS, NULL,
                                 "%s %.200s already exists", kind->title, op->key);
    case STORE__RESULT__OUTCOME__NOT_FOUND:
        return object_value_fail(ret_error, RPC_STATUS_NOT_FOUND, NULL, "there is no %s %.200s",
                                 kind->title, name);
    case STORE__RESULT__OUTCOME__STALE:
        return object_batch_explain_stale(kind, name, ret_error);
    case STORE__RESULT__OUTCOME__REFUSED:
        return object_value_fail(ret_error, RPC_STATUS_ABORTED, NULL,
                                 "skipped, because an earlier change was refused");
    default:
        return object_value_fail(ret_error, RPC_STATUS_INTERNAL, NULL,
                                 "the store rejected the change of %s %.200s as malformed",
                                 kind->title, name);
    }
}
