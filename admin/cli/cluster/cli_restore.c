/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_restore.h"

#include "admin/cli/cluster/cli_backup.h"
#include "admin/cli/cluster/cli_backup_uploads.h"
#include "admin/cli/cluster/cli_partial_restore.h"
#include "admin/cli/cluster/cli_restored.h"
#include "admin/cli/cluster/cli_target.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/backup.rpc.h"

enum { RESTORE_PIECE = 512 << 10 }; /* bytes; a request is limited to 1 MiB */

/* Uploads the part of `bytes` that the node lacks. `from` is their offset in the whole
 * backup. */
static int restore_send(struct cli_command *command, struct span bytes, uint64_t from,
                        Admin__RestoreState **state)
{
    while (*state && !(*state)->is_over && (*state)->received < from + bytes.size) {
        if ((*state)->received < from) {
            cli_output_error("start the restore again",
                             "the node has lost part of the uploaded backup");
            return CLI_EXIT_REFUSED;
        }
        const struct span rest = span_from(bytes, (size_t)((*state)->received - from));
        const struct span next = span_first(rest, RESTORE_PIECE);
        Admin__RestorePiece piece = ADMIN__RESTORE_PIECE__INIT;
        piece.cluster_id = (*state)->cluster_id;
        piece.data = (ProtobufCBinaryData){.len = next.size, .data = UNCONST(next.ptr)};
        *state = CLI_CALL(command, BackupService_ContinueRestore, &piece);
    }
    return command->exit_code;
}

/* The cluster starts with the last bytes of the database, so the uploads go before them. */
static int restore_send_last(struct cli_command *command, struct cli_backup_file *file,
                             struct span bytes, Admin__RestoreState **state)
{
    CLEANUP(strbuf_wipe) struct strbuf last = {0};
    strbuf_add(&last, bytes);
    const int exit_code = cli_backup_uploads_restore(
        (struct cli_backup_uploads_sender){.command = command}, file);
    return exit_code == CLI_EXIT_OK
               ? restore_send(command, strbuf_span(&last),
                              cli_backup_file_about(file)->size - last.size, state)
               : exit_code;
}

static int restore_files(struct cli_command *command, struct cli_backup_file *file)
{
    const Admin__Backup *backup = cli_backup_file_about(file);
    struct cli_backup_progress progress = {.what = "restore", .size = backup->size};
    struct span bytes = SPAN("");
    Admin__RestoreState *state = CLI_CALL_AS(Admin__RestoreState, command,
                                             cli_restored_begin_method(command), &backup->base);
    int exit_code = command->exit_code;
    while (exit_code == CLI_EXIT_OK && !state->is_over) {
        const uint64_t from = progress.done;
        exit_code = cli_backup_file_next(file, &bytes);
        if (exit_code == CLI_EXIT_OK && bytes.size == 0) {
            cli_output_error("start the restore again",
                             "the node expects more data than the backup contains");
            return CLI_EXIT_REFUSED;
        }
        if (exit_code == CLI_EXIT_OK)
            exit_code = from + bytes.size == backup->size
                            ? restore_send_last(command, file, bytes, &state)
                            : restore_send(command, bytes, from, &state);
        cli_backup_advance(&progress, from + bytes.size);
    }
    return exit_code;
}

struct restore_stream {
    struct cli_command *command;
    Admin__RestoreState **state;
    struct cli_backup_progress progress;
};

static int restore_forward(struct span bytes, uint64_t offset, void *arg)
{
    struct restore_stream *stream = arg;
    cli_backup_advance(&stream->progress, offset + bytes.size);
    return restore_send(stream->command, bytes, offset, stream->state);
}

/* Reads the backup only once, since it may be large and far away. The uploads go first, because
 * the cluster starts with the last byte of the database. */
static int restore_target(struct cli_command *command)
{
    CLEANUP(cli_target_close) struct cli_target *target = NULL;
    int exit_code = cli_target_open(command, &target);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    const Admin__Backup *backup = cli_target_about(target);
    Admin__RestoreState *state = CLI_CALL_AS(Admin__RestoreState, command,
                                             cli_restored_begin_method(command), &backup->base);
    if (!state)
        return command->exit_code;
    struct restore_stream stream = {.command = command,
                                    .state = &state,
                                    .progress = {.what = "restore", .size = backup->size}};
    if (!state->is_over)
        exit_code = cli_target_send_uploads(target, NULL);
    while (exit_code == CLI_EXIT_OK && !state->is_over)
        exit_code = cli_target_read(target, state->received, restore_forward, &stream);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    cli_target_print(target);
    cli_backup_warn_of_gap(backup);
    return cli_restored_report(command, backup);
}

/* Reads a file twice, verifying it first, so that no part of a damaged backup is uploaded. */
static int cli_restore_run(struct cli_command *command)
{
    if (cli_target_is_target(command))
        return restore_target(command);
    CLEANUP(cli_backup_close) struct cli_backup_file *checked = NULL;
    CLEANUP(cli_backup_close) struct cli_backup_file *file = NULL;
    int exit_code = cli_backup_open(command, &checked);
    if (exit_code == CLI_EXIT_OK)
        exit_code = cli_backup_check(checked);
    if (exit_code == CLI_EXIT_OK)
        exit_code = cli_backup_open(command, &file);
    if (exit_code == CLI_EXIT_OK)
        exit_code = restore_files(command, file);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    cli_backup_warn_of_gap(cli_backup_file_about(checked));
    return cli_restored_report(command, cli_backup_file_about(checked));
}

static const struct cli_verb restore_verbs[] = {
    {"cluster", "restore", "FILE|TARGET --passphrase-file FILE [--backup NAME] [--isolated]",
     "Create a cluster on this new node from a backup.", CLI_OPTION_PASSPHRASE, 1, 1,
     .run = cli_restore_run, .flags = cli_restored_flags},
    {"backup", "restore",
     "FILE|TARGET --passphrase-file FILE --user USER|--room ROOM|--since TIME",
     "Restore a user, a room or a span of time into the running cluster.",
     CLI_OPTION_PASSPHRASE, 1, 1, .run = cli_partial_restore_run,
     .flags = cli_partial_restore_flags},
};

const struct cli_verb_table cli_restore_verbs = CLI_VERBS(restore_verbs);
