/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/compliance/apply_expiry.h"

#include "base/util/cleanup.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_grace.h"
#include "replication/apply/compliance/apply_holds.h"
#include "replication/apply/compliance/apply_kept_file.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_history.h"

/* The limits of one step, which delays all later entries. */
enum { EXPIRY_ROWS_MAX = 64, EXPIRY_LOOKUPS_MAX = 256 };

static bool expiry_is_kept(struct apply *a, const Store__ComplianceState *state,
                           const Store__ComplianceRow *row, uint64_t position)
{
    return apply_checked(a, read_compliance_is_kept(a->view, state, row, position, true)) != 0;
}

/* The cursor stays before the last time while rows of that time may be left. */
static void expiry_trim_imported(struct apply *a, const Store__ComplianceTrim *c)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    Store__ComplianceState state;
    bool has_deleted = false;

    (void)apply_holds_state(a, &state);
    read_history_key(&upper, a->group, KEYSPACE_HISTORY_RECORDED, c->before_us);
    read_history_key(&a->key, a->group, KEYSPACE_HISTORY_RECORDED, c->after + 1);
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_ARCHIVE_WITH, strbuf_span(&upper),
                         c->after + 1 < c->before_us ? EXPIRY_ROWS_MAX : 0);
    for (size_t i = 0; i < rows.count; i++) {
        const uint64_t position = keyspace_tail_u64(rows.rows[i].key, sizeof(uint64_t));
        keyspace_number(&a->key, a->group, position);
        const Store__ComplianceRow *row =
            APPLY_GET(a, KEYSPACE_COMPLIANCE, store__compliance_row);
        if (!row || !expiry_is_kept(a, &state, row, position)) {
            keyspace_number(&a->key, a->group, position);
            apply_delete(a, KEYSPACE_COMPLIANCE);
            apply_delete_key(a, KEYSPACE_ARCHIVE_WITH, rows.rows[i].key);
            has_deleted = true;
            a->result->count += row != NULL;
        }
        a->result->number =
            keyspace_tail_u64(rows.rows[i].key, 2 * sizeof(uint64_t)) - has_deleted;
    }
    a->result->has_more = rows.count == EXPIRY_ROWS_MAX;
}

static void expiry_trim_live(struct apply *a, const Store__ComplianceTrim *c)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    const uint64_t last = MIN(c->last, a->index);
    Store__ComplianceState state;
    const bool has_grace = apply_grace(a).period_us > 0;
    size_t lookups = 0;

    if (c->after >= last)
        return;
    (void)apply_holds_state(a, &state);
    keyspace_number(&upper, a->group, last + 1);
    keyspace_number(&a->key, a->group, c->after + 1);
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_COMPLIANCE, strbuf_span(&upper), EXPIRY_ROWS_MAX);
    for (size_t i = 0; i < rows.count && lookups < EXPIRY_LOOKUPS_MAX; i++) {
        const uint64_t position = keyspace_head_u64(rows.rows[i].key);
        const Store__ComplianceRow *row =
            APPLY_UNPACK(a, rows.rows[i].value, store__compliance_row);
        if (!row || row->stamp_us >= c->before_us)
            return;
        a->result->number = position;
        lookups += row->n_files + (state.hold_count > 0 || has_grace ? row->n_users : 0);
        if (expiry_is_kept(a, &state, row, position))
            continue;
        apply_delete_key(a, KEYSPACE_COMPLIANCE, rows.rows[i].key);
        a->result->count++;
        for (size_t k = 0;
             row->kind != STORE__COMPLIANCE_ROW__KIND__DOWNLOAD && k < row->n_files; k++)
            apply_kept_file_release(a, row->files[k]->id);
    }
    a->result->has_more = rows.count == EXPIRY_ROWS_MAX || lookups >= EXPIRY_LOOKUPS_MAX;
}

void apply_expiry_trim(struct apply *a, const Store__ComplianceTrim *c)
{
    a->result->number = c->after;
    if (c->is_imported)
        expiry_trim_imported(a, c);
    else
        expiry_trim_live(a, c);
    if (!apply_has_level(a, LEVEL_GRACE))
        a->result->count = 0; /* results are part of the state */
}
