/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_delta.h"

#include <ctype.h>

#include "admin/bulk/bulk_rows.h"
#include "base/util/cleanup.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/read/read_source.h"

/* The positions are stored, so only append. */
static const struct delta_field {
    const char *name;
    bool is_setting; /* the others belong to the directory if the user is synced from LDAP */
    bool is_in_template;
} delta_fields[] = {
    {"home_cluster", true, true},
    {"im_enabled", true, true},
    {"calendar_presence", true, true},
    {"service_profile", true, true},
    {"publish_phone_presence", true, false},
    {"presence_gateway", true, false},
    {"not_moved", true, false},
    {.name = "disabled"},
    {.name = "first_name"},
    {.name = "middle_name"},
    {.name = "last_name"},
    {.name = "display_name"},
    {.name = "title"},
    {.name = "department"},
    {.name = "manager"},
    {.name = "mail"},
    {.name = "directory_uri"},
    {.name = "user_principal_name"},
    {.name = "telephone_number"},
    {.name = "mobile_number"},
    {.name = "home_number"},
    {.name = "pager_number"},
};
enum { DELTA_FIELDS = COUNT_OF(delta_fields) };

static uint64_t delta_digest(struct job_run *run, const Admin__EndUser *user, size_t field)
{
    const char *name = delta_fields[field].name;
    char *text =
        arena_text(&run->scratch, span_text(object_value_text(user, name, 0, &run->scratch)));

    for (char *c = text; *c && delta_fields[field].is_setting; c++) /* names of objects */
        *c = (char)tolower((uint8_t)*c);
    return read_source_digest(span_text(text));
}

static Store__SourceRow *delta_read(struct job_run *run, const Admin__EndUser *user)
{
    return read_source(run->view, KEYSPACE_SOURCE_USER, user->uuid, "", DELTA_FIELDS,
                       &run->scratch);
}

static void delta_note(struct job_run *run, Store__SourceRow *row, const Admin__EndUser *user)
{
    for (row->n_values = 0; row->n_values < DELTA_FIELDS; row->n_values++)
        row->values[row->n_values] = delta_digest(run, user, row->n_values);
}

void bulk_delta_created(struct job_run *run, Store__ObjectOp *op, const Admin__EndUser *user)
{
    if (!op || !run->job->checkpoint->is_migration)
        return;
    op->source = delta_read(run, user);
    if (!op->source)
        return;
    delta_note(run, op->source, user);
    op->source->as_of_us = run->job->checkpoint->as_of_us;
}

/* For a user whom no migration has seen. What an LDAP sync gave is unchanged here; of a local
 * user's values that is not known. */
static void delta_assume(struct job_run *run, Store__SourceRow *row, const Admin__EndUser *here)
{
    Admin__EndUser *fresh = OBJECT_NEW(kinds_directory_user, &run->scratch);
    const Admin__LdapDirectory *directory = NULL;
    const Admin__FeatureGroupTemplate *group = NULL;

    if (here->ldap_directory[0] &&
        OBJECT_READ(run->view, kinds_ldap_directory, span_text(here->ldap_directory),
                    &run->scratch, &directory) == 1 &&
        directory->feature_group_template[0] &&
        OBJECT_READ(run->view, kinds_directory_template,
                    span_text(directory->feature_group_template), &run->scratch, &group) == 1) {
        fresh->home_cluster = group->home_cluster;
        fresh->im_enabled = group->im_enabled;
        fresh->calendar_presence = group->calendar_presence;
        fresh->service_profile = group->service_profile;
    }
    delta_note(run, row, fresh);
    for (size_t i = 0; i < DELTA_FIELDS && !here->ldap_directory[0]; i++)
        if (strcmp(delta_fields[i].name, "not_moved") != 0)
            row->values[i] = 0;
}

static bool delta_has_cell(const Admin__JobChunk *chunk, const Admin__BulkRow *row,
                           const char *column, bool may_be_empty)
{
    const size_t at = bulk_rows_column(chunk->columns, chunk->n_columns, column);
    return at < row->n_cells && (row->cells[at][0] || may_be_empty);
}

/* Whether the export says what the field's value is. */
static bool delta_is_given(const struct job_run *run, const Admin__JobChunk *chunk,
                           const Admin__BulkRow *row, const Admin__EndUser *here,
                           const struct delta_field *field)
{
    const bool is_text = object_value_field(here, field->name)->type == PROTOBUF_C_TYPE_STRING;

    if (here->ldap_directory[0] && !field->is_setting)
        return false;
    return delta_has_cell(chunk, row, field->name, is_text) ||
           (field->is_in_template &&
            delta_has_cell(chunk, row, "feature_group_template", false)) ||
           (run->job->checkpoint->not_moved && strcmp(field->name, "not_moved") == 0);
}

void bulk_delta_update(struct job_run *run, const Admin__JobChunk *chunk,
                       const Admin__BulkRow *row, const Admin__EndUser *here,
                       const Admin__EndUser *source)
{
    CLEANUP(strbuf_done) struct strbuf kept = {0};
    struct job_item item = {row->line, here->name, &run->job->updated};
    Admin__EndUser *user = object_value_clone(here, &run->scratch);
    Store__SourceRow *known = delta_read(run, here);
    bool is_changed = false;

    if (!known || known->as_of_us > run->job->checkpoint->as_of_us) {
        job_run_report(run, item, known ? "skip" : "error", "%s",
                       known ? READ_SOURCE_OLDER : "the store cannot be read");
        return;
    }
    if (known->n_values == 0)
        delta_assume(run, known, here);
    for (size_t i = 0; i < DELTA_FIELDS; i++) {
        if (!delta_is_given(run, chunk, row, here, &delta_fields[i]))
            continue;
        const uint64_t value = delta_digest(run, source, i);
        const enum read_source_verdict verdict =
            read_source_compare(known->values[i], value, delta_digest(run, here, i));
        known->values[i] = value;
        if (verdict == READ_SOURCE_TAKE) {
            object_value_copy(user, source, delta_fields[i].name);
            is_changed = true;
        } else if (verdict != READ_SOURCE_SAME) {
            strbuf_printf(&kept, "%s%s", kept.size ? ", " : "", delta_fields[i].name);
        }
    }
    known->as_of_us = run->job->checkpoint->as_of_us;
    if (kept.size > 0)
        job_run_report(
            run, item, "warning",
            "different here, and left so: %s; presencectl bulk update FILE overwrites users",
            kept.data);
    Store__ObjectOp *op = is_changed ? job_run_edit(run, item, here, user) : NULL;
    if (op)
        op->source = known;
    run->job->unchanged += !is_changed;
    item.counter = NULL;
    if (!is_changed && !run->job->dry_run)
        job_run_send(run, item, read_source_command(known, &run->scratch));
}
