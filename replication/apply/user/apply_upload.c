/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_upload.h"

#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "presenced/store/v1/upload_store.pb-c.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_time.h"
#include "replication/apply/chat/apply_file.h"
#include "replication/apply/compliance/apply_compliance.h"
#include "replication/apply/peer/apply_component.h"
#include "replication/apply/user/apply_address.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_expiry.h"

enum { UPLOAD_TRIM_ROWS = 4 };

static void upload_row_key(struct apply *a, enum keyspace_mention what, const char *id)
{
    keyspace_mention(&a->key, a->group, SPAN(""), what, span_text(id));
}

/* A hold may keep the bytes of a removed file, which a longer retention must not bring back. */
static bool upload_is_needed(const Store__UploadRow *row)
{
    return row->removal && (!row->removal->erased_index ||
                            row->removal->cause == STORE__UPLOAD_REMOVAL__CAUSE__COMMAND ||
                            row->removal->cause == STORE__UPLOAD_REMOVAL__CAUSE__RETRACTED);
}

/* Deletes the rows of expired files among the few that follow a new, random ID. Their files
 * have had a day to go. */
static void upload_trim_rows(struct apply *a, const Store__UploadGrant *c)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    const uint64_t before_us =
        read_expiry_erasable_us(a->view, READ_EXPIRY_FILES,
                                read_expiry_before_us(apply_time_earliest_us(a), c->keep_days));

    keyspace_mention(&upper, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD, SPAN("\xff"));
    upload_row_key(a, KEYSPACE_MENTION_UPLOAD, c->file->id);
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_MENTIONS, strbuf_span(&upper), UPLOAD_TRIM_ROWS);
    for (size_t i = 0; i < rows.count; i++) {
        const Store__UploadRow *row = APPLY_UNPACK(a, rows.rows[i].value, store__upload_row);
        if (row && row->stamp_us + UTC_TIME_DAY_US < before_us && !upload_is_needed(row))
            apply_delete_key(a, KEYSPACE_MENTIONS, rows.rows[i].key);
    }
}

static void upload_note_owner(struct apply *a, const Store__UploadGrant *c)
{
    Store__UploaderRow fresh = STORE__UPLOADER_ROW__INIT;
    Store__UploadRow row = STORE__UPLOAD_ROW__INIT;

    row.account = apply_address_account(a, span_text(c->user));
    if (!c->file || !row.account[0])
        return;
    if (c->keep_days > 0)
        upload_trim_rows(a, c);
    row.index = a->index;
    const bool has_details = apply_has_level(a, LEVEL_FILE_CONTROLS);
    row.size = has_details ? c->size : 0;
    row.stamp_us = a->stamp_us + apply_time_step_back_us(a);
    upload_row_key(a, KEYSPACE_MENTION_UPLOAD, c->file->id);
    apply_put(a, KEYSPACE_MENTIONS, &row.base);
    upload_row_key(a, KEYSPACE_MENTION_UPLOADER, row.account);
    Store__UploaderRow *uploader = APPLY_GET(a, KEYSPACE_MENTIONS, store__uploader_row);
    if (uploader && (!has_details || strcmp(uploader->user, c->user) == 0))
        return;
    uploader = uploader ? uploader : &fresh;
    if (has_details)
        uploader->user = c->user;
    apply_put(a, KEYSPACE_MENTIONS, &uploader->base);
}

void apply_upload_revoke(struct apply *a, const char *account, bool is_erased)
{
    Store__UploaderRow row = STORE__UPLOADER_ROW__INIT;

    upload_row_key(a, KEYSPACE_MENTION_UPLOADER, account);
    const Store__UploaderRow *former =
        account[0] ? APPLY_GET(a, KEYSPACE_MENTIONS, store__uploader_row) : NULL;
    if (!former)
        return;
    if (!is_erased)
        row.user = former->user;
    row.revoked_index = a->index;
    row.is_erased = is_erased;
    apply_put(a, KEYSPACE_MENTIONS, &row.base);
    if (is_erased)
        apply_file_note_erasure(a);
}

void apply_upload_grant(struct apply *a, const Store__UploadGrant *c)
{
    const struct span user = span_text(c->user);
    const uint64_t day = a->stamp_us / UTC_TIME_DAY_US;
    const uint64_t size = MAX(c->size, APPLY_UPLOAD_SIZE_MIN);

    if (!apply_is_requester(a, user))
        return;
    if (!apply_has_user(a, user) && !apply_component_is(a, user)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    Store__CountersRow *counters = apply_counters(a, user);
    const uint64_t former = counters->upload_day == day ? counters->upload_size : 0;
    if (former > c->day_max || size > c->day_max - former) {
        apply_refuse(a, REFUSAL_OVER_QUOTA);
        return;
    }
    counters->upload_day = day;
    counters->upload_size = former + size;
    apply_counters_put(a, user, counters);
    upload_note_owner(a, c);
    apply_compliance_upload(a, c);
}
