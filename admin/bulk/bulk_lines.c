/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_lines.h"

#include "admin/bulk/bulk_rows.h"
#include "cluster/services/telephony/phone/phone_line.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/object/object_rules.h"

static void line_row_fill(Admin__Line *line, const char *field, char *cell, struct arena *arena)
{
    struct object_error unused; /* every column is a string */
    size_t count = 0;

    if (!object_value_count_at(line, field)) {
        *(char **)object_value_at(line, field) = cell;
        return;
    }
    object_value_clear(line, field);
    /* Staging refuses a list that is too long. */
    for (struct span rest = span_text(cell); rest.size > 0 && count++ < PHONE_LINE_LIST_MAX;) {
        const struct span item = span_first(rest, span_index(rest, ' '));
        (void)object_value_parse(line, field, item, arena, &unused);
        rest = span_from(rest, item.size + 1);
    }
}

static void line_row_apply(struct job_run *run, const Admin__JobChunk *chunk,
                           const Admin__BulkRow *row, void *arg)
{
    const char *name = row->cells[bulk_rows_column(chunk->columns, chunk->n_columns, "name")];
    const Admin__Line *former = NULL;

    (void)arg;
    (void)OBJECT_READ(run->view, kinds_phone_line, span_text(name), &run->scratch, &former);
    Admin__Line *line = former ? object_value_clone(former, &run->scratch)
                               : OBJECT_NEW(kinds_phone_line, &run->scratch);
    for (size_t i = 0; i < row->n_cells; i++)
        if (row->cells[i][0])
            line_row_fill(line, chunk->columns[i], row->cells[i], &run->scratch);
    const struct job_item item = {row->line, name,
                                  former ? &run->job->updated : &run->job->created};
    (void)job_run_edit_object(run, item, &kinds_phone_line, former, line);
}

static void line_rows_step(struct job_run *run)
{
    bulk_rows_step(run, JOB_RUN_STEP_ROWS, line_row_apply, NULL);
}

const struct job_type bulk_lines_type = {
    .name = "import-lines", .has_journal = true, .step = line_rows_step};

static bool line_rows_is_column(const char *name)
{
    const struct object_field *field = object_kind_field(&kinds_phone_line, span_text(name));
    return field ? !(field->flags & OBJECT_READ_ONLY) : strcmp(name, "name") == 0;
}

void bulk_lines_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request)
{
    if (!bulk_rows_check(call, line_rows_is_column))
        return;
    if (bulk_rows_column(request->columns, request->n_columns, "name") == request->n_columns)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the column \"name\" is missing");
    else
        bulk_rows_store(call, &bulk_lines_type);
}
