/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/compliance/apply_keptfile.h"

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "proto/auth/upload_slot.h"
#include "replication/apply/apply.h"
#include "replication/read/read_compliance.h"

/* Also sets a->key to the row's key. */
static Store__ComplianceFileRow *keptfile_find(struct apply *a, const char *id)
{
    read_compliance_file_key(&a->key, a->group, span_text(id));
    return apply_get(a, KEYSPACE_MENTIONS, &store__compliance_file_row__descriptor);
}

void apply_keptfile_keep(struct apply *a, Store__ComplianceFile *file)
{
    Store__ComplianceFileRow fresh = STORE__COMPLIANCE_FILE_ROW__INIT;
    Store__ComplianceFileRow *row = keptfile_find(a, file->id);

    row = row ? row : &fresh;
    if (row->file)
        *file = *row->file;
    row->file = file;
    row->references++;
    apply_put(a, KEYSPACE_MENTIONS, &row->base);
}

void apply_keptfile_keep_named(struct apply *a, Store__ComplianceRow *row)
{
    CLEANUP(hashmap_done) struct hashmap seen = {0};
    struct span text = span_of(row->body.data, row->body.len);

    for (struct span id = read_compliance_next_file(&text); !span_is_none(id);
         id = read_compliance_next_file(&text)) {
        if (hashmap_find(&seen, id))
            continue;
        if (!row->files)
            row->files =
                arena_zeroed(a->arena, (1 + text.size / UPLOAD_SLOT_ID_SIZE) * sizeof(void *));
        Store__ComplianceFile *file = arena_zeroed(a->arena, sizeof(*file));
        store__compliance_file__init(file);
        file->id = apply_text(a, id);
        apply_keptfile_keep(a, file);
        row->files[row->n_files++] = file;
        (void)hashmap_set(&seen, id, file);
    }
}

void apply_keptfile_release(struct apply *a, const char *id)
{
    Store__ComplianceFileRow *row = keptfile_find(a, id);

    if (row && --row->references > 0)
        apply_put(a, KEYSPACE_MENTIONS, &row->base);
    else if (row)
        apply_delete(a, KEYSPACE_MENTIONS);
}

void apply_keptfile_downloaded(struct apply *a, Store__ComplianceFile *file,
                               char *client_address)
{
    Store__ComplianceFileRow *row = keptfile_find(a, file->id);

    if (!row || !row->file)
        return;
    file->name = row->file->name;
    file->uploader = row->file->uploader;
    row->download_address = client_address;
    row->download_us = a->stamp_us;
    apply_put(a, KEYSPACE_MENTIONS, &row->base);
}
