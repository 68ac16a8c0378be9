/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_merge.h"

#include "base/util/cleanup.h"
#include "replication/read/read.h"
#include "replication/read/read_source.h"

void import_merge_leave_out(struct xep0227_import *in)
{
    in->deleted++;
    import_output_warn(
        in, in->with_deleted ? "erased and retracted messages are left out"
                             : "what was deleted here is left out; --with-deleted imports it");
}

/* An older row is about an earlier holder of the address. */
static bool merge_is_of_account(const struct xep0227_import *in, const Store__SourceRow *row)
{
    READ_OWNED Store__UserRow *user = NULL;

    return row->as_of_us && read_user(in->view, span_text(in->user), &user) == 1 &&
           row->as_of_us >=
               (user->first_created_us ? user->first_created_us : user->created_us);
}

static bool merge_was_imported(struct xep0227_import *in, const Store__SourceRow *digest)
{
    if (!in->contact_digests)
        in->contact_digests = read_source(in->view, KEYSPACE_SOURCE_IMPORTED, in->user, "",
                                          READ_SOURCE_LIST_MAX, in->arena);
    const Store__SourceRow *list = in->contact_digests;

    return merge_is_of_account(in, digest) ||
           (list && read_source_has(list, 0, read_source_item(digest)) &&
            merge_is_of_account(in, list));
}

bool import_merge_wants(struct xep0227_import *in, const char *kind, struct span name,
                        bool is_present)
{
    CLEANUP(strbuf_done) struct strbuf item = {0};

    strbuf_printf(&item, "%s %.*s", kind, SPAN_ARG(name));
    Store__SourceRow *digest =
        read_source(in->is_merge ? in->view : NULL, KEYSPACE_SOURCE_IMPORTED, in->user,
                    item.data, 0, in->arena);
    const bool was_imported = in->is_merge && digest && merge_was_imported(in, digest);
    if (in->is_merge && is_present) {
        in->skipped++;
        if (digest && !was_imported)
            *import_output_add(in, STORE__COMMAND__BODY_OBJECT_CHANGE) =
                *read_source_command(digest, in->arena);
        return false;
    }
    if (was_imported && !in->with_deleted) {
        import_merge_leave_out(in);
        return false;
    }
    in->digest = digest;
    return true;
}
