/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_move_push.h"

#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "replication/apply/apply_object.h"
#include "replication/read/read_object.h"

/* The fields of a PushDevice that are valid in one cluster only. The last value counts. */
enum {
    MOVE_PUSH_PUSHED_INDEX = 18,
    MOVE_PUSH_USER_CREATED_US = 19,
    MOVE_PUSH_CREDENTIALS_INDEX = 20,
    MOVE_PUSH_BIND_INDEX = 21,
};
enum { MOVE_PUSH_COUNT_MAX = 32, MOVE_PUSH_WIRE_BYTES = 2 };

static uint64_t move_push_number(const Store__ObjectRow *row, uint64_t field)
{
    struct cursor c = cursor_of(row->data.data, row->data.len);
    uint64_t number = 0;

    for (uint64_t tag = cursor_varint(&c); tag; tag = cursor_varint(&c)) {
        const uint64_t value = cursor_varint(&c);
        if ((tag & 7) == MOVE_PUSH_WIRE_BYTES)
            (void)cursor_take(&c, value);
        else if (tag >> 3 == field)
            number = value;
    }
    return number;
}

static void move_push_set(struct strbuf *data, uint64_t field, uint64_t number)
{
    strbuf_add_varint(data, field << 3);
    strbuf_add_varint(data, number);
}

void apply_move_push_add(struct apply *a, const Store__UserRow *account,
                         Peering__MovePart *part)
{
    read_object_key_begin(&a->key, a->group, KEYSPACE_OBJECT_ROW);
    strbuf_add_u32be(&a->key, READ_OBJECT_PUSH_DEVICE);
    strbuf_printf(&a->key, "%s/", part->user);
    const struct apply_list found =
        apply_list_prefix(a, KEYSPACE_MENTIONS, MOVE_PUSH_COUNT_MAX);

    part->push_devices = arena_zeroed(a->arena, (found.count + 1) * sizeof(void *));
    for (size_t i = 0; i < found.count; i++) {
        Store__ObjectRow *row = APPLY_UNPACK(a, found.rows[i].value, store__object_row);
        const uint64_t credentials =
            row ? move_push_number(row, MOVE_PUSH_CREDENTIALS_INDEX) : 0;
        if (row && move_push_number(row, MOVE_PUSH_USER_CREATED_US) == account->created_us &&
            (credentials == 0 || credentials == account->credentials_index))
            part->push_devices[part->n_push_devices++] = row;
    }
}

static void move_push_store_one(struct apply *a, const Store__UserRow *account,
                                Store__ObjectRow row)
{
    CLEANUP(strbuf_done) struct strbuf data = {0};
    Store__ObjectChange change = STORE__OBJECT_CHANGE__INIT;
    Store__ObjectOp op = STORE__OBJECT_OP__INIT, *ops = &op;

    strbuf_add(&data, span_of(row.data.data, row.data.len));
    move_push_set(&data, MOVE_PUSH_PUSHED_INDEX, a->index);
    move_push_set(&data, MOVE_PUSH_USER_CREATED_US, account->created_us);
    move_push_set(&data, MOVE_PUSH_CREDENTIALS_INDEX, account->credentials_index);
    move_push_set(&data, MOVE_PUSH_BIND_INDEX, a->index);
    row.data = (ProtobufCBinaryData){data.size, (uint8_t *)apply_text(a, strbuf_span(&data))};
    row.n_references = 0;
    op.mode = STORE__OBJECT_OP__MODE__PUT;
    op.kind = READ_OBJECT_PUSH_DEVICE;
    op.key = row.name;
    op.row = &row;
    change.ops = &ops;
    change.n_ops = 1;
    apply_object_change(a, &change);
}

void apply_move_push_store(struct apply *a, const Peering__MovePart *part)
{
    const struct span user = span_text(part->user);
    const Store__UserRow *account = part->n_push_devices ? apply_user(a, user) : NULL;

    for (size_t i = 0; account && i < MIN(part->n_push_devices, MOVE_PUSH_COUNT_MAX); i++) {
        const struct span name = span_text(part->push_devices[i]->name);
        if (span_has_prefix(name, user) &&
            span_has_prefix(span_from(name, user.size), SPAN("/")))
            move_push_store_one(a, account, *part->push_devices[i]);
    }
}
