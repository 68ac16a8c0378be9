/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/compliance/apply_kept_file.h"

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "proto/auth/upload_slot.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/user/apply_address.h"
#include "replication/read/read_compliance.h"

/* Also sets a->key to the row's key. */
static Store__ComplianceFileRow *kept_file_find(struct apply *a, const char *id)
{
    read_compliance_file_key(&a->key, a->group, span_text(id));
    return APPLY_GET(a, KEYSPACE_MENTIONS, store__compliance_file_row);
}

void apply_kept_file_describe(struct apply *a, Store__ComplianceFile *file)
{
    const Store__ComplianceFileRow *row = kept_file_find(a, file->id);

    if (!row || !row->file || !row->file->uploader[0])
        return;
    *file = *row->file;
    file->uploader =
        apply_text(a, apply_address_now(a, span_text(file->uploader), row->first_index));
}

void apply_kept_file_keep(struct apply *a, Store__ComplianceFile *file)
{
    Store__ComplianceFileRow fresh = STORE__COMPLIANCE_FILE_ROW__INIT;
    Store__ComplianceFileRow *row = kept_file_find(a, file->id);

    fresh.file = file;
    fresh.first_index = a->index;
    row = row ? row : &fresh;
    row->references++;
    apply_put(a, KEYSPACE_MENTIONS, &row->base);
    if (row != &fresh)
        apply_kept_file_describe(a, file);
}

void apply_kept_file_keep_named(struct apply *a, Store__ComplianceRow *row)
{
    CLEANUP(hashmap_done) struct hashmap seen = {0};
    struct span text = span_of(row->body.data, row->body.len);
    size_t new_count = 0;

    for (struct span id = read_compliance_next_file(&text); !span_is_none(id);
         id = read_compliance_next_file(&text)) {
        read_compliance_file_key(&a->key, a->group, id);
        if (hashmap_find(&seen, id) ||
            (!apply_has(a, KEYSPACE_MENTIONS) && ++new_count > APPLY_KEPT_FILE_NEW_MAX))
            continue;
        if (!row->files)
            row->files =
                arena_zeroed(a->arena, (1 + text.size / UPLOAD_SLOT_ID_SIZE) * sizeof(void *));
        Store__ComplianceFile *file = RPC_MESSAGE_NEW(a->arena, store__compliance_file);
        file->id = apply_text(a, id);
        apply_kept_file_keep(a, file);
        row->files[row->n_files++] = file;
        (void)hashmap_set(&seen, id, file);
    }
}

void apply_kept_file_release(struct apply *a, const char *id)
{
    Store__ComplianceFileRow *row = kept_file_find(a, id);

    if (row && --row->references > 0)
        apply_put(a, KEYSPACE_MENTIONS, &row->base);
    else if (row)
        apply_delete(a, KEYSPACE_MENTIONS);
}
