/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_backup.h"

#include <stdio.h>
#include <unistd.h>

#include "admin/cli/cluster/cli_backup_uploads.h"
#include "admin/cli/cluster/cli_tables.h"
#include "admin/cli/cluster/cli_target.h"
#include "admin/cli/core/cli_backup_file.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "presenced/admin/v1/backup.rpc.h"
#include "proto/rpc/rpc_status.h"

/* In place of an exit code: the node has found damage, and another may serve the backup. */
enum { BACKUP_START_AGAIN = -1, BACKUP_TRIES_MAX = 4 };

void cli_backup_close(struct cli_backup_file **f)
{
    cli_backup_file_close(*f);
}

/* ---- Progress and summary ---------------------------------------------------------------- */

void cli_backup_advance(struct cli_backup_progress *p, uint64_t done)
{
    char buffer[CLI_OUTPUT_CELL];
    p->done = done;
    const uint64_t percent = p->size ? p->done * 100 / p->size : 100;
    if (percent + 1 == p->shown || isatty(STDERR_FILENO) != 1)
        return;
    p->shown = percent + 1;
    (void)fprintf(stderr, "\r\033[K%s: %llu %% of %s%s", p->what, (unsigned long long)percent,
                  cli_output_bytes(buffer, p->size), percent == 100 ? "\r\033[K" : "");
}

void cli_backup_warn_of_gap(const Admin__Backup *backup)
{
    if (backup->upload_gap[0])
        cli_output_error(backup->has_uploads
                             ? "take a new backup once all nodes run and `check disk` passes"
                             : "until the node is upgraded, copy uploads/ from each data_dir",
                         "warning: the backup may lack uploaded files: %s", backup->upload_gap);
}

void cli_backup_print_summary(const struct cli_command *command, const char *what,
                              const Admin__Backup *backup)
{
    char time[CLI_OUTPUT_CELL], size[CLI_OUTPUT_CELL], uploads[CLI_OUTPUT_CELL];
    Admin__Backup brief = *backup;
    brief.n_file_sizes = 0;
    brief.manifest.len = 0;
    if (backup->is_alone)
        cli_output_error("compare with the other nodes, if there are any",
                         "no leader: the backup contains only this node's local state");
    if (cli_command_print(command, &brief))
        return;
    (void)printf(
        "%s %s: %s as of entry %llu, %s, %llu users, %s of database, %s uploaded files\n",
        command->args[0], what, backup->domain, (unsigned long long)backup->index,
        cli_output_time(time, backup->taken_us), (unsigned long long)backup->users,
        cli_output_bytes(size, backup->size),
        backup->has_uploads ? cli_output_number(uploads, backup->uploads) : "without the");
}

static int backup_report(const struct cli_command *command, const char *what,
                         const Admin__Backup *backup)
{
    cli_backup_print_summary(command, what, backup);
    cli_backup_warn_of_gap(backup);
    return backup->upload_gap[0] ? CLI_EXIT_DEGRADED : CLI_EXIT_OK;
}

/* ---- Backup ----------------------------------------------------------------------------- */

static int backup_count_users(struct cli_command *command, uint64_t *ret_count)
{
    Admin__CountUsersRequest request = ADMIN__COUNT_USERS_REQUEST__INIT;
    request.without_sessions = true;
    Admin__UserCounts *counts = CLI_CALL(command, UserService_Count, &request);
    *ret_count = counts ? counts->registered : 0;
    return command->exit_code;
}

/* Copies one file of the node's checkpoint into the backup. */
static int backup_add_file(struct cli_command *command, struct cli_backup_file *file,
                           const Admin__Backup *backup, uint32_t place,
                           struct cli_backup_progress *progress)
{
    int exit_code = CLI_EXIT_OK;
    for (uint64_t offset = 0; offset < backup->file_sizes[place] && exit_code == CLI_EXIT_OK;) {
        Admin__ReadBackupRequest request = ADMIN__READ_BACKUP_REQUEST__INIT;
        request.id = backup->id;
        request.file = place;
        request.offset = offset;
        request.node = backup->node;
        CLEANUP(cli_client_reply_done) struct cli_reply reply;
        const Admin__BackupPiece *piece =
            CLI_TRY(command->client, BackupService_Read, &request, &reply);
        if (reply.status == RPC_STATUS_DATA_LOSS) {
            cli_output_error(NULL, "warning: %s", strbuf_span(&reply.message).ptr);
            return BACKUP_START_AGAIN;
        }
        if (reply.status != RPC_STATUS_OK)
            return cli_command_fail(command, &reply);
        exit_code =
            cli_backup_file_add(file, span_of(piece->data.data, piece->data.len), false);
        offset += piece->data.len;
        cli_backup_advance(progress, progress->done + piece->data.len);
    }
    return exit_code;
}

static int backup_write(struct cli_command *command, struct cli_backup_file *file,
                        Admin__Backup *backup, struct arena *arena)
{
    struct cli_backup_progress progress = {.what = "backup", .size = backup->size};
    int exit_code = cli_command_flag(command, "without-uploads")
                        ? CLI_EXIT_OK
                        : cli_backup_uploads_announce(command, backup);
    if (exit_code == CLI_EXIT_OK)
        exit_code = cli_backup_file_add_message(file, &backup->base);
    for (uint32_t i = 0; i < backup->n_file_sizes && exit_code == CLI_EXIT_OK; i++)
        exit_code = backup_add_file(command, file, backup, i, &progress);
    if (exit_code == CLI_EXIT_OK && backup->has_uploads)
        exit_code = cli_backup_uploads_save(command, file, backup, arena);
    if (exit_code == CLI_EXIT_OK)
        exit_code = cli_backup_file_add(file, SPAN(""), true);
    return exit_code == CLI_EXIT_OK ? cli_backup_file_finish(file) : exit_code;
}

/* The file is good even if this fails, as it does without a quorum. */
static void backup_record(struct cli_command *command, const Admin__Backup *backup)
{
    Admin__RecordBackupRequest request = ADMIN__RECORD_BACKUP_REQUEST__INIT;
    CLEANUP(cli_client_reply_done) struct cli_reply reply;
    request.taken_us = backup->taken_us;
    (void)CLI_TRY(command->client, BackupService_Record, &request, &reply);
    if (reply.status != RPC_STATUS_OK)
        cli_output_error(NULL, "warning: `check` will not count this backup: %s",
                         strbuf_span(&reply.message).ptr);
}

static int backup_try(struct cli_command *command)
{
    CLEANUP(strbuf_wipe) struct strbuf passphrase = {0};
    CLEANUP(cli_backup_close) struct cli_backup_file *file = NULL;
    uint64_t users = 0;
    if (strcmp(command->args[0], "-") == 0) {
        cli_output_error("name a file; ./- is a file with that name",
                         "a backup cannot be written to standard output");
        return CLI_EXIT_USAGE;
    }
    int exit_code = cli_backup_file_passphrase(command, &passphrase);
    if (exit_code == CLI_EXIT_OK)
        exit_code = cli_backup_file_create(command->args[0], strbuf_span(&passphrase), &file);
    if (exit_code == CLI_EXIT_OK)
        exit_code = backup_count_users(command, &users);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    Admin__OpenBackupRequest request = ADMIN__OPEN_BACKUP_REQUEST__INIT;
    request.accepts_other_node = true;
    Admin__Backup *opened = CLI_CALL(command, BackupService_Open, &request);
    if (!opened)
        return command->exit_code;
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__Backup backup = *opened;
    backup.users = users;
    exit_code = backup_write(command, file, &backup, &arena);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    if (!backup.is_alone && backup.has_uploads && !backup.upload_gap[0])
        backup_record(command, &backup);
    return backup_report(command, "written", &backup);
}

static int cli_backup_make(struct cli_command *command)
{
    int exit_code = BACKUP_START_AGAIN;
    for (int tries = 0; exit_code == BACKUP_START_AGAIN && tries < BACKUP_TRIES_MAX; tries++)
        exit_code = backup_try(command);
    return exit_code == BACKUP_START_AGAIN ? CLI_EXIT_REFUSED : exit_code;
}

/* ---- Verify ----------------------------------------------------------------------------- */

int cli_backup_open(const struct cli_command *command, struct cli_backup_file **ret_file)
{
    CLEANUP(strbuf_wipe) struct strbuf passphrase = {0};
    const int exit_code = cli_backup_file_passphrase(command, &passphrase);
    return exit_code == CLI_EXIT_OK
               ? cli_backup_file_open(command->args[0], strbuf_span(&passphrase), ret_file)
               : exit_code;
}

/* The size of the manifest that precedes the files; 0 if Backup.manifest is the manifest. */
static uint64_t backup_manifest_size(const Admin__Backup *about)
{
    Store__Checkpoint *c =
        store__checkpoint__unpack(NULL, about->manifest.len, about->manifest.data);
    const uint64_t size = c && c->reference ? c->reference->manifest_size : 0;
    if (c)
        store__checkpoint__free_unpacked(c, NULL);
    return size;
}

struct backup_tables {
    struct repository_tables tables;
    struct strbuf manifest;
    uint64_t manifest_left;
};

static void backup_tables_done(struct backup_tables *t)
{
    repository_tables_done(&t->tables);
    strbuf_done(&t->manifest);
}

static int backup_tables_add(struct backup_tables *t, struct span bytes)
{
    const struct span head = span_first(bytes, (size_t)t->manifest_left);
    strbuf_add(&t->manifest, head);
    t->manifest_left -= head.size;
    if (t->manifest_left > 0)
        return CLI_EXIT_OK;
    int rc = t->tables.checkpoint
                 ? 0
                 : repository_tables_begin(&t->tables, strbuf_span(&t->manifest));
    if (rc == 0)
        rc = repository_tables_add(&t->tables, span_from(bytes, head.size));
    if (rc == ERR_CORRUPT)
        cli_output_error("use another backup", "the backup cannot be restored: %s",
                         t->tables.why.data);
    else if (rc < 0)
        cli_output_error("TMPDIR needs room for one table file", "%s", t->tables.why.data);
    return rc < 0 ? CLI_EXIT_REFUSED : CLI_EXIT_OK;
}

/* tables: NULL if they are not to be verified. */
static int backup_read_all(struct cli_backup_file *file, struct backup_tables *tables)
{
    struct cli_backup_progress progress = {.what = "verify",
                                           .size = cli_backup_file_about(file)->size};
    struct span bytes;
    int exit_code = CLI_EXIT_OK;
    do {
        exit_code = cli_backup_file_next(file, &bytes);
        if (exit_code == CLI_EXIT_OK && tables)
            exit_code = backup_tables_add(tables, bytes);
        if (exit_code == CLI_EXIT_OK)
            cli_backup_advance(&progress, progress.done + bytes.size);
    } while (exit_code == CLI_EXIT_OK && bytes.size > 0);
    for (bool is_over = false; exit_code == CLI_EXIT_OK && !is_over;) {
        const Admin__BackupUploadPiece *piece = NULL;
        exit_code = cli_backup_file_next_upload(file, &piece);
        is_over = !piece;
    }
    return exit_code;
}

int cli_backup_check(struct cli_backup_file *file)
{
    return backup_read_all(file, NULL);
}

static int backup_verify_file(struct cli_backup_file *file)
{
    const Admin__Backup *about = cli_backup_file_about(file);
    CLEANUP(backup_tables_done)
    struct backup_tables t = {.tables = {.config = cli_tables_config()},
                              .manifest_left = backup_manifest_size(about)};
    if (t.manifest_left == 0)
        strbuf_add(&t.manifest, span_of(about->manifest.data, about->manifest.len));
    return backup_read_all(file, &t);
}

static int backup_verify_target(struct cli_command *command)
{
    CLEANUP(cli_target_close) struct cli_target *target = NULL;
    int exit_code = cli_target_open(command, &target);
    if (exit_code == CLI_EXIT_OK)
        exit_code = cli_target_verify(target);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    cli_target_print(target);
    return backup_report(command, "verified", cli_target_about(target));
}

static const struct cli_flag cli_backup_verify_flags[] = {
    CLI_TARGET_BACKUP_FLAG, CLI_TARGET_FLAGS, {0}};

static int cli_backup_verify(struct cli_command *command)
{
    if (cli_target_is_target(command))
        return backup_verify_target(command);
    CLEANUP(cli_backup_close) struct cli_backup_file *file = NULL;
    int exit_code = cli_backup_open(command, &file);
    if (exit_code == CLI_EXIT_OK)
        exit_code = backup_verify_file(file);
    return exit_code == CLI_EXIT_OK
               ? backup_report(command, "verified", cli_backup_file_about(file))
               : exit_code;
}

/* ---- The verbs --------------------------------------------------------------------------- */

static const struct cli_flag cli_backup_make_flags[] = {
    {"without-uploads", NULL, "Save only the database; `check` does not count that.", NULL},
    {0}};

static const struct cli_verb backup_verbs[] = {
    {"cluster", "backup", "FILE --passphrase-file FILE [--without-uploads]",
     "Write an encrypted backup of the cluster, with its uploaded files.",
     CLI_OPTION_PASSPHRASE, 1, 1, .run = cli_backup_make, .flags = cli_backup_make_flags},
    {"cluster", "verify", "FILE|TARGET --passphrase-file FILE [--backup NAME]",
     "Verify a backup and print a summary.", CLI_OPTION_PASSPHRASE | CLI_OPTION_OFFLINE, 1, 1,
     .run = cli_backup_verify, .flags = cli_backup_verify_flags},
};

const struct cli_verb_table cli_backup_verbs = CLI_VERBS(backup_verbs);
