/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/jobs/job_journal.h"

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_source.h"

size_t job_journal_size(const struct job_journal *journal)
{
    if (journal->count == 0)
        return 0;
    return journal->size +
           protobuf_c_message_get_packed_size(&journal->changes[journal->count - 1]->base);
}

Admin__JobChange *job_journal_add(struct job_journal *journal, Admin__JobChange__Kind kind,
                                  const char *name, struct arena *arena)
{
    Admin__JobChange *change = RPC_MESSAGE_NEW(arena, admin__job_change);

    if (journal->count == journal->capacity) {
        journal->capacity = journal->capacity * 2 + 16;
        Admin__JobChange **longer = arena_zeroed(arena, journal->capacity * sizeof(void *));
        for (size_t i = 0; i < journal->count; i++)
            longer[i] = journal->changes[i];
        journal->changes = longer;
    }
    change->kind = kind;
    change->name = arena_text(arena, span_text(name));
    journal->size = job_journal_size(journal);
    journal->changes[journal->count++] = change;
    return change;
}

static ProtobufCBinaryData journal_pack(const ProtobufCMessage *message, struct arena *arena)
{
    uint8_t *bytes = arena_zeroed(arena, protobuf_c_message_get_packed_size(message) + 1);
    return (ProtobufCBinaryData){.len = protobuf_c_message_pack(message, bytes), .data = bytes};
}

static uint64_t journal_digest(const void *object, const char *field, struct arena *arena)
{
    CLEANUP(strbuf_wipe) struct strbuf text = {0};

    for (size_t i = 0; i < object_value_count(object, field); i++) {
        strbuf_add_text(&text, object_value_text(object, field, i, arena));
        strbuf_add_byte(&text, '\0');
    }
    return read_source_digest(strbuf_span(&text));
}

/* An edited object shares its other texts with the former one, so few need a closer look. */
static bool journal_is_changed(const struct object_edit *edit,
                               const ProtobufCFieldDescriptor *field)
{
    const size_t size =
        field->type == PROTOBUF_C_TYPE_BOOL ? sizeof(protobuf_c_boolean) : sizeof(char *);

    if (field->label != PROTOBUF_C_LABEL_REPEATED &&
        memcmp((const char *)edit->former + field->offset,
               (const char *)edit->object + field->offset, size) == 0)
        return false;
    const struct object_field *rules = object_kind_field(edit->kind, span_text(field->name));
    return rules && !(rules->flags & (OBJECT_PASSWORD | OBJECT_INPUT_ONLY)) &&
           !object_value_equal(edit->former, edit->object, field->name);
}

static void journal_note_fields(Admin__JobChange *change, const struct object_edit *edit)
{
    const ProtobufCMessageDescriptor *type = edit->kind->type;
    void *former = rpc_message_new(edit->arena, type);

    change->fields = arena_zeroed(edit->arena, type->n_fields * sizeof(uint32_t));
    change->digests = arena_zeroed(edit->arena, type->n_fields * sizeof(uint64_t));
    for (size_t i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        if (!journal_is_changed(edit, field))
            continue;
        object_value_copy(former, edit->former, field->name);
        change->fields[change->n_fields++] = field->id;
        change->digests[change->n_digests++] =
            journal_digest(edit->object, field->name, edit->arena);
    }
    change->former = journal_pack(former, edit->arena);
}

static void journal_note_password(Admin__JobChange *change, const struct object_edit *edit)
{
    const Store__ObjectOp *op = edit->op;
    READ_OWNED Store__UserRow *account = NULL;

    if (!op->account || op->account->n_verifiers == 0 ||
        read_user(edit->view, span_text(op->rename ? op->former_key : op->key), &account) != 1)
        return;
    change->salt = op->account->verifiers[0]->salt;
    change->verifiers =
        arena_zeroed(edit->arena, (account->n_verifiers + 1) * sizeof(change->verifiers[0]));
    for (size_t i = 0; i < account->n_verifiers; i++)
        change->verifiers[change->n_verifiers++] =
            journal_pack(&account->verifiers[i]->base, edit->arena);
}

void job_journal_add_edit(struct job_journal *journal, const struct object_edit *edit)
{
    const Store__ObjectOp *op = edit->op;
    const Admin__JobChange__Kind kind = !edit->former  ? JOB_JOURNAL_KIND(CREATED)
                                        : edit->object ? JOB_JOURNAL_KIND(UPDATED)
                                                       : JOB_JOURNAL_KIND(DELETED);
    Admin__JobChange *change = job_journal_add(journal, kind, op->key, edit->arena);

    change->object_kind = edit->kind->id;
    change->uuid = op->row
                       ? op->row->uuid
                       : arena_text(edit->arena, span_text(*object_value_uuid(edit->former)));
    if (!edit->object) {
        change->former = journal_pack(edit->former, edit->arena);
    } else if (edit->former) {
        journal_note_fields(change, edit);
        journal_note_password(change, edit);
    }
}

bool job_journal_revert(const Admin__JobChange *change, void *object, struct arena *arena,
                        struct strbuf *ret_kept)
{
    const ProtobufCMessageDescriptor *type = ((const ProtobufCMessage *)object)->descriptor;
    ProtobufCMessage *former = NULL;

    if (change->n_digests != change->n_fields ||
        rpc_message_unpack(type, span_of(change->former.data, change->former.len), arena,
                           &former) < 0)
        return false;
    for (size_t i = 0; i < change->n_fields; i++) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(type, change->fields[i]);
        if (!field)
            return false;
        if (journal_digest(object, field->name, arena) == change->digests[i])
            object_value_copy(object, former, field->name);
        else if (!object_value_equal(object, former, field->name))
            strbuf_printf(ret_kept, "%s%s", ret_kept->size ? ", " : "", field->name);
    }
    return true;
}
