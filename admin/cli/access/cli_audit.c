/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/access/cli_audit.h"

#include <stdio.h>

#include "admin/cli/core/cli_time.h"
#include "base/util/cleanup.h"
#include "base/util/csv.h"
#include "base/util/decimal.h"
#include "base/util/utc_time.h"
#include "presenced/admin/v1/access.rpc.h"
#include "proto/rpc/rpc_json.h"

enum { AUDIT_ROWS = 50, AUDIT_CSV_COLUMNS = 11 };

typedef Admin__AuditRecord audit_record;

const struct cli_flag cli_audit_flags[] = {
    {"caller", "TEXT", "Only callers that contain it.", NULL},
    {"method", "TEXT", "Only methods that contain it, such as UserService.", NULL},
    {"refused", NULL, "Only what was refused or failed.", NULL},
    {"since", "TIME", "From then on: 2h or 7d ago, 2027-01-31, \"2027-01-31 14:00\".", NULL},
    {"until", "TIME", "Only before then. Times are local, or UTC if they end in Z.", NULL},
    {"format", "jsonl|csv", "Export all matching records as JSON Lines or CSV.", NULL},
    {"limit", "NUMBER", "The most records to print. Default: 50, or all with --format.", NULL},
    {0},
};

struct audit_output {
    bool is_csv, is_jsonl;
    struct cli_table *table;
    json_t *records; /* for -o json and yaml */
};

static void audit_print_csv(const char *const cells[AUDIT_CSV_COLUMNS])
{
    CLEANUP(strbuf_done) struct strbuf line = {0};
    struct span fields[AUDIT_CSV_COLUMNS];
    for (size_t i = 0; i < AUDIT_CSV_COLUMNS; i++)
        fields[i] = span_text(cells[i]);
    csv_write_record(&line, fields, AUDIT_CSV_COLUMNS);
    (void)fwrite(line.data, 1, line.size, stdout);
}

static void audit_print_record(const struct audit_output *out, const audit_record *r)
{
    char time[UTC_TIME_SIZE];
    if (out->is_csv) {
        audit_print_csv((const char *[]){utc_time_format(r->time_us, UTC_TIME_RFC3339_US, time),
                                         r->caller, r->address, r->node, r->summary, r->method,
                                         r->code, r->message, r->users, r->request, r->name});
    } else if (out->is_jsonl) {
        json_t *record = rpc_json_of(&r->base);
        (void)json_object_set_new(
            record, "time",
            json_string(utc_time_format(r->time_us, UTC_TIME_RFC3339_US, time)));
        (void)json_dumpf(record, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
        (void)putchar('\n');
        json_decref(record);
    } else if (out->table) {
        cli_output_row(out->table,
                       (const char *[]){cli_output_time(time, r->time_us), r->caller, r->method,
                                        r->code, r->summary, r->request, r->users, r->node,
                                        r->address, r->message});
    } else {
        (void)json_array_append_new(out->records, rpc_json_of(&r->base));
    }
}

static char *audit_option(const struct cli_command *command, const char *name,
                          struct arena *arena)
{
    const char *value = cli_command_flag(command, name);
    return arena_text(arena, span_text(value ? value : ""));
}

/* Prints at most `left` records, and returns an exit code. */
static int audit_fetch(struct cli_command *command, Admin__ListAuditRecordsRequest *request,
                       uint32_t left, const struct audit_output *out, struct arena *arena)
{
    do {
        request->page_size = left;
        Admin__AuditRecordList *page = CLI_CALL(command, AuditRecordService_List, request);
        if (page && out->is_csv && !request->page_token[0])
            audit_print_csv((const char *[]){"time", "caller", "address", "node", "summary",
                                             "method", "code", "message", "users", "request",
                                             "id"});
        cli_output_count(page ? page->n_records : 0);
        for (size_t i = 0; page && i < page->n_records && left > 0; i++, left--)
            audit_print_record(out, page->records[i]);
        request->page_token = arena_text(arena, span_text(page ? page->next_page_token : ""));
    } while (left > 0 && request->page_token[0]);
    return command->exit_code;
}

int cli_audit_run(struct cli_command *command)
{
    static const char *const headers[] = {"TIME",    "CALLER", "METHOD", "RESULT",  "ACTION",
                                          "REQUEST", "USERS",  "NODE",   "ADDRESS", "REASON"};
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__ListAuditRecordsRequest request = ADMIN__LIST_AUDIT_RECORDS_REQUEST__INIT;
    const char *limit = cli_command_flag(command, "limit"),
               *format = cli_command_flag(command, "format");
    struct audit_output out = {.is_csv = format && strcmp(format, "csv") == 0,
                               .is_jsonl = format && strcmp(format, "jsonl") == 0};
    uint32_t left = format ? UINT32_MAX : AUDIT_ROWS;

    if (limit && (decimal_u32(span_text(limit), &left) < 0 || left == 0)) {
        cli_output_error(NULL, "--limit must be a positive number");
        return CLI_EXIT_USAGE;
    }
    if (format && !out.is_csv && !out.is_jsonl) {
        cli_output_error(NULL, "--format must be jsonl or csv");
        return CLI_EXIT_USAGE;
    }
    if (!cli_time_point(command, "since", &request.since_us) ||
        !cli_time_point(command, "until", &request.until_us))
        return CLI_EXIT_USAGE;
    if (request.until_us &&
        request.until_us-- <= request.since_us) { /* the API includes its end */
        cli_output_error(NULL, "--until must be later than --since");
        return CLI_EXIT_USAGE;
    }
    request.caller = audit_option(command, "caller", &arena);
    request.method = audit_option(command, "method", &arena);
    request.text = arena_text(&arena, span_text(command->arg_count ? command->args[0] : ""));
    request.refused_only = cli_command_flag(command, "refused") != NULL;
    if (!format && command->format <= CLI_WIDE)
        out.table = cli_output_table(headers, command->format == CLI_WIDE ? 10 : 5);
    out.records = json_array();
    const int exit_code = audit_fetch(command, &request, left, &out, &arena);
    if (out.table)
        cli_output_print(out.table);
    else if (!format && exit_code == CLI_EXIT_OK)
        cli_output_json(json_pack("{sO}", "records", out.records), command->format);
    json_decref(out.records);
    return exit_code;
}
