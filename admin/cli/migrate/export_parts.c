/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/migrate/export_parts.h"

#include <ctype.h>
#include <errno.h>

#include "admin/cli/core/cli_job.h"
#include "admin/cli/core/cli_upload.h"
#include "admin/cli/migrate/absent_items.h"
#include "admin/cli/migrate/export_objects.h"
#include "base/util/cleanup.h"
#include "proto/auth/address.h"
#include "proto/rpc/object/kinds_telephony.h"

enum {
    PARTS_JOB_ROWS = 4900,     /* a report has 10,000 lines, and a row may have two */
    PARTS_PREVIEW_ROWS = 1900, /* a dry run reports the address of each new user */
    PARTS_SAMPLE_SIZE = 256 * 1024,
};

/* ---- Jobs ------------------------------------------------------------------------------- */

struct parts_import {
    struct migration *m;
    const char *kind, *file_name;
    uint64_t done; /* rows */
};

static void parts_take_line(const Admin__Job *job, const Admin__JobReportLine *line, void *arg)
{
    const struct parts_import *import = arg;
    struct migration *m = import->m;
    const struct migration_place at = {import->file_name, line->line};
    (void)job;
    if (strcmp(line->kind, "error") == 0)
        migration_refuse(m, import->kind, at, line->subject, line->message);
    else if (strcmp(line->kind, "warning") == 0)
        migration_warn(m, import->kind, at, line->subject, line->message);
    else if (strcmp(line->kind, "skip") == 0)
        migration_skip(m, import->kind, at, line->subject, line->message);
    else if (strcmp(line->kind, "create") == 0)
        (void)hashmap_set(&m->planned_users, span_text(line->message), m);
}

static void parts_await(struct parts_import *import, const char *id)
{
    struct migration *m = import->m;
    const struct migration_place whole = {import->file_name, 0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    Admin__Job *job = cli_job_await(m->command, id);
    if (!job) {
        m->exit_code = m->command->exit_code;
        return;
    }
    migration_count(m, import->kind, job->created + job->updated, job->unchanged);
    const int exit_code = cli_job_read_report(m->command, job, parts_take_line, import);
    if (exit_code != CLI_EXIT_OK)
        m->exit_code = exit_code;
    if (job->omitted_lines > 0)
        migration_warn(m, import->kind, whole, "", "there are more warnings than are counted");
    strbuf_printf(&text, "job %s has ended as %s: %s", job->name, job->state, job->message);
    if (strcmp(job->state, "succeeded") != 0)
        migration_fail(m, whole, text.data);
    import->done += job->processed;
    migration_progress(m, import->kind, import->done, 0);
}

/* Uploads the next job while the former one runs. */
static void parts_run_jobs(struct migration *m, struct cli_upload *u, const char *kind,
                           size_t job_rows)
{
    struct parts_import import = {.m = m, .kind = kind, .file_name = u->file_name};
    const struct migration_place whole = {u->file_name, 0};
    CLEANUP(strbuf_done) struct strbuf running = {0}; /* the job's ID */
    do {
        const bool has_next = !u->file.is_at_end && m->exit_code == CLI_EXIT_OK;
        const Admin__Job *next = has_next ? cli_upload_submit(u, job_rows) : NULL;
        const int exit_code = has_next ? m->command->exit_code : CLI_EXIT_OK;
        if (running.size > 0 && m->exit_code == CLI_EXIT_OK &&
            exit_code != CLI_EXIT_UNREACHABLE)
            parts_await(&import, running.data);
        if (u->file.is_unreadable)
            migration_fail(m, whole, u->file.stream.reader.error.data);
        else if (exit_code != CLI_EXIT_OK)
            m->exit_code = exit_code;
        strbuf_clear(&running);
        strbuf_add_text(&running, next ? next->name : "");
    } while (running.size > 0);
}

static bool parts_open(struct migration *m, struct cli_upload *u,
                       const struct bulk_file_table *table, FILE *file)
{
    const struct strbuf *error = &u->file.stream.reader.error;
    u->command = m->command;
    u->is_migration = u->file.is_literal = true;
    u->as_of_us = m->as_of_us;
    if (fseek(file, 0, SEEK_SET) == 0 &&
        bulk_file_open(&u->file, table, file, cli_command_flag(m->command, "encoding")))
        return true;
    migration_fail(m, (struct migration_place){u->file_name, 0},
                   error->size ? error->data : "it cannot be read");
    return false;
}

/* Reads the start of a file as a table, whatever its encoding, and tests it. */
static bool parts_looks_like(const char *path, const struct bulk_file_table *table,
                             bool (*test)(struct bulk_file *f))
{
    CLEANUP(strbuf_wipe) struct strbuf start = {0};
    CLEANUP(bulk_file_done) struct bulk_file f = {0};
    FILE *file = fopen(path, "re");
    if (!file)
        return false;
    char *buffer = strbuf_reserve(&start, PARTS_SAMPLE_SIZE);
    start.size = fread(buffer, 1, PARTS_SAMPLE_SIZE, file);
    (void)fclose(file);
    FILE *sample = start.size ? fmemopen(start.data, start.size, "r") : NULL;
    if (!sample)
        return false;
    const bool is_wide = memchr(start.data, '\0', start.size) != NULL;
    const bool fits =
        bulk_file_open(&f, table, sample, is_wide ? NULL : "ISO-8859-1") && test(&f);
    (void)fclose(sample);
    return fits;
}

/* ---- Unified CM's export ---------------------------------------------------------------- */

/* Other tables of an export have a USER ID column too. */
static bool parts_has_users(struct bulk_file *f)
{
    return bulk_file_has_column(f, "last_name") || bulk_file_has_column(f, "im_enabled");
}

bool export_parts_is_export(const char *path)
{
    return export_files_table_of(path) != EXPORT_FILES_NONE || export_files_is_archive(path) ||
           parts_looks_like(path, &bulk_file_users, parts_has_users);
}

/* The node does not know the profiles that a dry run would have created. */
static void parts_drop_planned_profile(const struct bulk_file *f, Admin__BulkRow *row,
                                       void *arg)
{
    char **profile = bulk_file_cell(f, row, "service_profile");
    if (profile && export_objects_is_planned(arg, &kinds_telephony_profile, *profile))
        **profile = '\0';
}

static void parts_import_users(struct export_objects *objects,
                               const struct export_files_entry *entry, bool is_check)
{
    struct migration *m = objects->m;
    CLEANUP(cli_upload_done)
    struct cli_upload u = {.file_name = entry->name,
                           .file.adjust = m->is_dry_run ? parts_drop_planned_profile : NULL,
                           .file.arg = objects};
    if (!parts_open(m, &u, &bulk_file_users, entry->file) || is_check)
        return;
    if (!bulk_file_has_column(&u.file, "password"))
        migration_warn(m, "users", (struct migration_place){entry->name, 0}, "",
                       "passwords cannot be taken from an export; new users log in by LDAP or "
                       "single sign-on, or need a new password");
    parts_run_jobs(m, &u, "users", m->is_dry_run ? PARTS_PREVIEW_ROWS : PARTS_JOB_ROWS);
}

void export_parts_run_export(struct migration *m, char *const *paths, size_t count)
{
    CLEANUP(export_files_done) struct export_files files = {0};
    CLEANUP(export_objects_done) struct export_objects objects = {.m = m};
    for (size_t i = 0; i < count && m->exit_code == CLI_EXIT_OK; i++) {
        const enum export_files_table table = export_files_table_of(paths[i]);
        if (export_files_is_archive(paths[i]))
            export_files_add_archive(&files, m, paths[i]);
        else
            export_files_add(&files, m, paths[i],
                             table == EXPORT_FILES_NONE ? EXPORT_FILES_USERS : table);
    }
    /* All headers are checked before the first change. */
    const struct export_files_entry *entry = files.first;
    for (; entry && m->exit_code == CLI_EXIT_OK; entry = entry->next)
        if (entry->table == EXPORT_FILES_USERS)
            parts_import_users(&objects, entry, true);
        else
            export_objects_check(m, entry);
    for (unsigned table = 0; table < EXPORT_FILES_NONE; table++) {
        for (entry = files.first; entry && m->exit_code == CLI_EXIT_OK; entry = entry->next)
            if (entry->table == table && table == EXPORT_FILES_USERS)
                parts_import_users(&objects, entry, false);
            else if (entry->table == table)
                export_objects_import(&objects, entry);
    }
    for (entry = files.first; entry && entry->table != EXPORT_FILES_USERS;)
        entry = entry->next;
    if (entry)
        absent_items_report(m, ADMIN__LIST_ABSENT_REQUEST__KIND__USERS, entry->name);
}

/* ---- Contact lists ---------------------------------------------------------------------- */

static bool parts_is_domain(struct span cell)
{
    bool has_letter = false;
    for (size_t i = 0; i < cell.size; i++) {
        const uint8_t c = (uint8_t)cell.ptr[i];
        if (c < 0x80 && !isalnum(c) && c != '.' && c != '-')
            return false;
        has_letter |= isalpha(c) != 0;
    }
    return has_letter && span_index(cell, '.') < cell.size;
}

/* Without a header, one of the first rows has two domains in the right columns. */
static bool parts_has_contacts(struct bulk_file *f)
{
    const struct table_reader *reader = &f->stream.reader;
    if (reader->header_line || bulk_file_has_column(f, "info"))
        return bulk_file_has_column(f, "contact_id");
    int rc = 1;
    for (size_t i = 0; i < 10 && rc != 0; i++)
        if ((rc = table_stream_next(&f->stream)) > 0 && parts_is_domain(reader->cells[1]) &&
            parts_is_domain(reader->cells[3]))
            return true;
    return false;
}

bool export_parts_is_contact_list(const char *path)
{
    if (export_files_is_archive(path))
        return false;
    return parts_looks_like(path, &bulk_file_contacts, parts_has_contacts) ||
           (strcasestr(basename(path), "contact") && !export_parts_is_export(path));
}

static void parts_mark_planned_user(const struct bulk_file *f, Admin__BulkRow *row, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    const struct migration *m = arg;
    char **id = bulk_file_cell(f, row, "user_id");
    char **domain = bulk_file_cell(f, row, "user_domain");
    struct address address;
    if (!id)
        return;
    const bool has_domain = domain && **domain;
    for (const char *c = *id; *c; c++)
        if (has_domain && strchr(" \"&'/:<>@", *c)) /* XEP-0106 */
            strbuf_printf(&text, "\\%02x", (unsigned)*c);
        else
            strbuf_add_byte(&text, *c);
    if (has_domain)
        strbuf_printf(&text, "@%s", *domain);
    row->user_is_planned = address_parse_in(strbuf_span(&text), &arena, &address) >= 0 &&
                           hashmap_find(&m->planned_users, address_bare(&address));
}

void export_parts_run_contact_lists(struct migration *m, char *const *paths, size_t count)
{
    for (size_t i = 0; i < count && m->exit_code == CLI_EXIT_OK; i++) {
        const struct migration_place whole = {paths[i], 0};
        CLEANUP(cli_upload_done)
        struct cli_upload u = {.file_name = paths[i],
                               .file.adjust = m->is_dry_run ? parts_mark_planned_user : NULL,
                               .file.arg = m};
        FILE *file = fopen(paths[i], "re");
        if (!file) {
            migration_fail(m, whole, strerror(errno));
            return;
        }
        const bool is_open = parts_open(m, &u, &bulk_file_contacts, file);
        if (is_open && table_reader_is_empty(&u.file.stream.reader))
            migration_refuse(m, "files", whole, "", "the file is empty");
        else if (is_open)
            parts_run_jobs(m, &u, "contacts", PARTS_JOB_ROWS);
        (void)fclose(file);
    }
    absent_items_report(m, ADMIN__LIST_ABSENT_REQUEST__KIND__CONTACTS, paths[0]);
}
