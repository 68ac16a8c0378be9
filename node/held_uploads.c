/* SPDX-License-Identifier: Apache-2.0 */
#include "node/held_uploads.h"

#include <stdlib.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "proto/auth/upload_slot.h"
#include "replication/read/read_account.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_room.h"

enum { HELD_PAGE = 1000 }; /* messages between checks for cancellation */

struct held_archive {
    uint64_t after, after_us; /* of the last message read */
    struct strbuf ids;        /* concatenated */
};

struct held_update {
    struct held_uploads *held;
    const struct statedb_view *view;
    struct strbuf names; /* of the archives on hold, each with a NUL */
    int rc;
};

static void held_free_archives(struct hashmap *archives)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(archives, &position, NULL, &value);) {
        struct held_archive *archive = value;
        strbuf_done(&archive->ids);
        free(archive);
    }
    hashmap_done(archives);
}

/* Returns false to stop. */
static bool held_found_policy(struct held_update *u, struct span name)
{
    Store__ArchivePolicy policy;
    READ_OWNED Store__RoomRow *room = NULL;

    u->rc = read_account_policy(u->view, name, &policy);
    if (u->rc == 0)
        u->rc = read_room(u->view, name, &room);
    if (room ? read_room_is_held(room) : policy.kind == STORE__ARCHIVE_POLICY__KIND__HOLD) {
        strbuf_add(&u->names, name);
        strbuf_add_byte(&u->names, '\0');
    }
    return u->rc >= 0;
}

static bool held_found_message(const struct read_archive_row *row, void *arg)
{
    struct held_archive *archive = arg;
    struct span text = read_archive_as_sent(row->message);

    for (struct span id = read_compliance_next_file(&text); !span_is_none(id);
         id = read_compliance_next_file(&text))
        strbuf_add(&archive->ids, id);
    archive->after = row->index;
    archive->after_us = row->placed_us;
    return true;
}

static int held_read_archive(const struct held_update *u, struct span name,
                             struct held_archive *archive)
{
    for (bool is_complete = false; !is_complete;) {
        const struct read_archive_query query = {
            .after = archive->after, .after_us = archive->after_us, .max = HELD_PAGE};
        const int rc = atomic_cell_get(&u->held->is_cancelled)
                           ? ERR_CLOSED
                           : read_archive(u->view, name, &query, held_found_message, archive,
                                          &is_complete);
        if (rc < 0)
            return rc;
    }
    for (size_t at = 0; at < archive->ids.size; at += UPLOAD_SLOT_ID_SIZE)
        (void)hashmap_set(&u->held->ids, span_of(archive->ids.data + at, UPLOAD_SLOT_ID_SIZE),
                          archive);
    return 0;
}

int held_uploads_update(struct held_uploads *h, const struct statedb_view *view)
{
    struct held_update u = {.held = h, .view = view};
    struct hashmap former = h->archives;
    int rc = 0;

    if (read_compliance_is_on(view))
        READ_EACH (read_account_policies, it, view, SPAN_NONE, &rc)
            if (!held_found_policy(&u, it.address))
                break;

    rc = rc < 0 ? rc : u.rc;
    h->archives = (struct hashmap){0};
    hashmap_done(&h->ids);
    h->ids = (struct hashmap){0};
    for (size_t at = 0; rc >= 0 && at < u.names.size;) {
        const struct span name = span_text(u.names.data + at);
        struct held_archive *archive = hashmap_remove(&former, name);
        archive = archive ? archive : mem_zeroed(1, sizeof(*archive));
        (void)hashmap_set(&h->archives, name, archive);
        rc = held_read_archive(&u, name, archive);
        at += name.size + 1;
    }
    held_free_archives(&former);
    strbuf_done(&u.names);
    return rc < 0 ? rc : 0;
}

bool held_uploads_has(const struct held_uploads *h, struct span id)
{
    return hashmap_find(&h->ids, id) != NULL;
}

void held_uploads_done(struct held_uploads *h)
{
    held_free_archives(&h->archives);
    hashmap_done(&h->ids);
}
