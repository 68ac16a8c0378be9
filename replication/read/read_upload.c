/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_upload.h"

#include "base/util/cleanup.h"
#include "presenced/store/v1/upload_store.pb-c.h"
#include "replication/read/read_core.h"
#include "replication/state/statedb.h"

enum read_upload_state read_upload_state(const struct statedb_view *view, struct span id)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    READ_OWNED Store__UploadRow *upload = NULL;
    READ_OWNED Store__UploaderRow *uploader = NULL;
    enum read_upload_state state = READ_UPLOAD_VALID;

    keyspace_mention(&key, KEYSPACE_GROUP, SPAN(""), KEYSPACE_MENTION_UPLOAD, id);
    if (READ_ROW(view, KEYSPACE_MENTIONS, &key, store__upload_row, &upload) != 1)
        return state;
    keyspace_mention(&key, KEYSPACE_GROUP, SPAN(""), KEYSPACE_MENTION_UPLOADER,
                     span_text(upload->account));
    if (READ_ROW(view, KEYSPACE_MENTIONS, &key, store__uploader_row, &uploader) == 1 &&
        upload->index < uploader->revoked_index)
        state = uploader->is_erased ? READ_UPLOAD_ERASED : READ_UPLOAD_REVOKED;
    return state;
}

uint64_t read_upload_erasure(const struct statedb_view *view)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    keyspace_mention(&key, KEYSPACE_GROUP, SPAN(""), KEYSPACE_MENTION_UPLOADER, SPAN(""));
    return statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&key), &value) == 1
               ? keyspace_tail_u64(strbuf_span(&value), sizeof(uint64_t))
               : 0;
}
