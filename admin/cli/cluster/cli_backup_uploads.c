/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_backup_uploads.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "presenced/admin/v1/backup.rpc.h"
#include "presenced/admin/v1/backup_schedule.rpc.h"
#include "presenced/admin/v1/partial_restore.rpc.h"
#include "proto/rpc/rpc_status.h"

enum {
    SAVE_PARTS = 256,
    SEND_KEEPALIVE_MS = 30 * 1000, /* a node ends a partial restore that is idle */
};

/* ---- Saving ------------------------------------------------------------------------------ */

int cli_backup_uploads_announce(struct cli_command *command, Admin__Backup *about)
{
    const Admin__ListBackupUploadsRequest request = ADMIN__LIST_BACKUP_UPLOADS_REQUEST__INIT;
    CLEANUP(cli_client_reply_done) struct cli_reply reply;
    const Admin__BackupUploadList *list =
        CLI_TRY(command->client, BackupService_ListUploads, &request, &reply);
    if (reply.status == RPC_STATUS_UNIMPLEMENTED) { /* 0.6.0 */
        about->upload_gap = UNCONST("the node's release cannot send them");
        return CLI_EXIT_OK;
    }
    if (reply.status != RPC_STATUS_OK)
        return cli_command_fail(command, &reply);
    about->has_uploads = true;
    if (list->has_slots && about->format < CLI_BACKUP_FILE_UPLOADS_FORMAT) {
        about->database_format = about->format;
        about->format = CLI_BACKUP_FILE_UPLOADS_FORMAT;
    }
    return CLI_EXIT_OK;
}

struct uploads_saver {
    struct cli_command *command;
    struct cli_backup_file *file;
    Admin__BackupUploadList *list; /* the latest */
    uint64_t count, unreadable_count;
};

enum copy_outcome { COPY_SAVED, COPY_DELETED, COPY_UNREADABLE };

static int uploads_save_copy(struct uploads_saver *s, char *id, char *node,
                             enum copy_outcome *ret_outcome)
{
    Admin__ReadBackupUploadRequest request = ADMIN__READ_BACKUP_UPLOAD_REQUEST__INIT;
    request.id = id;
    request.node = node;
    for (;;) {
        CLEANUP(cli_client_reply_done) struct cli_reply reply;
        const Admin__BackupUploadPiece *piece =
            CLI_TRY(s->command->client, BackupService_ReadUpload, &request, &reply);
        *ret_outcome = reply.status == RPC_STATUS_OK ? COPY_SAVED : COPY_UNREADABLE;
        if (reply.status == RPC_STATUS_NOT_FOUND)
            *ret_outcome = COPY_DELETED;
        if (reply.status == RPC_STATUS_NOT_FOUND || reply.status == RPC_STATUS_ABORTED ||
            reply.status == RPC_STATUS_DATA_LOSS)
            return CLI_EXIT_OK;
        if (reply.status != RPC_STATUS_OK)
            return cli_command_fail(s->command, &reply);
        const int exit_code = cli_backup_file_add_message(s->file, &piece->base);
        request.offset += piece->data.len;
        if (exit_code != CLI_EXIT_OK || request.offset >= piece->size)
            return exit_code;
    }
}

/* Tries the copies in turn. A file that all its nodes have deleted meanwhile is not missing. */
static int uploads_save_file(struct uploads_saver *s, const Admin__BackupUpload *upload)
{
    bool is_unreadable = false;
    for (size_t i = 0; i < upload->n_nodes; i++) {
        enum copy_outcome outcome = COPY_UNREADABLE;
        const int exit_code = uploads_save_copy(s, upload->id, upload->nodes[i], &outcome);
        if (exit_code != CLI_EXIT_OK || outcome == COPY_SAVED) {
            s->count++;
            return exit_code;
        }
        is_unreadable = is_unreadable || outcome == COPY_UNREADABLE;
    }
    s->unreadable_count += is_unreadable;
    return CLI_EXIT_OK;
}

static int uploads_save_part(struct uploads_saver *s, uint32_t part)
{
    const Admin__BackupUploadList *former = s->list;
    Admin__ListBackupUploadsRequest request = ADMIN__LIST_BACKUP_UPLOADS_REQUEST__INIT;
    request.part = part;
    request.silent_nodes = former ? former->silent_nodes : NULL;
    request.n_silent_nodes = former ? former->n_silent_nodes : 0;
    s->list = CLI_CALL(s->command, BackupService_ListUploads, &request);
    int exit_code = s->command->exit_code;
    for (size_t i = 0; exit_code == CLI_EXIT_OK && i < s->list->n_uploads; i++)
        exit_code = uploads_save_file(s, s->list->uploads[i]);
    return exit_code;
}

/* A silent node hides nothing in a cluster that has never had an upload. */
static void uploads_describe_gap(const struct uploads_saver *s, struct strbuf *out)
{
    const bool has_any = s->list->has_slots || s->count > 0;
    for (size_t i = 0; has_any && i < s->list->n_silent_nodes; i++)
        strbuf_printf(out, "%s%s", i ? ", " : "no answer from ", s->list->silent_nodes[i]);
    if (s->unreadable_count > 0)
        strbuf_printf(out, "%sno readable copy of %" PRIu64 " files", out->size ? "; " : "",
                      s->unreadable_count);
}

int cli_backup_uploads_save(struct cli_command *command, struct cli_backup_file *file,
                            Admin__Backup *about, struct arena *arena)
{
    struct uploads_saver s = {.command = command, .file = file};
    CLEANUP(strbuf_done) struct strbuf gap = {0};
    Admin__BackupUploadPiece last = ADMIN__BACKUP_UPLOAD_PIECE__INIT;
    const bool is_terminal = isatty(STDERR_FILENO) == 1;
    for (uint32_t part = 0; part < SAVE_PARTS; part++) {
        const int exit_code = uploads_save_part(&s, part);
        if (exit_code != CLI_EXIT_OK)
            return exit_code;
        if (is_terminal && s.list->n_uploads > 0)
            (void)fprintf(stderr, "\r\033[Kuploads: %u %%", part * 100 / SAVE_PARTS);
    }
    if (is_terminal && s.count > 0)
        (void)fputs("\r\033[K", stderr);
    uploads_describe_gap(&s, &gap);
    about->uploads = s.count;
    about->upload_gap = last.gap = arena_text(arena, strbuf_span(&gap));
    return gap.size ? cli_backup_file_add_message(file, &last.base) : CLI_EXIT_OK;
}

/* ---- Restoring --------------------------------------------------------------------------- */

int cli_backup_uploads_send(struct span bytes, uint64_t offset, void *arg)
{
    struct cli_backup_uploads_sender *sender = arg;
    Admin__UploadChunk chunk = ADMIN__UPLOAD_CHUNK__INIT;
    chunk.id = UNCONST(sender->id);
    chunk.offset = offset;
    chunk.data = (ProtobufCBinaryData){.len = bytes.size, .data = UNCONST(bytes.ptr)};
    Admin__UploadState *state =
        CLI_CALL_AS(Admin__UploadState, sender->command,
                    sender->only ? RPC_SIGNATURE(PartialRestoreService_SendUpload)
                                 : RPC_SIGNATURE(ScheduledBackupService_RestoreUpload),
                    &chunk.base);
    sender->is_stored = state && state->is_stored;
    return sender->command->exit_code;
}

int cli_backup_uploads_restore(struct cli_backup_uploads_sender sender,
                               struct cli_backup_file *file)
{
    struct cli_backup_uploads_sender keepalive = sender;
    const Admin__BackupUploadPiece *piece = NULL;
    uint64_t called_ms = monoclock_ms();
    int exit_code = cli_backup_file_next_upload(file, &piece);
    while (exit_code == CLI_EXIT_OK && piece) {
        const bool is_wanted = !sender.only || hashmap_find(sender.only, span_text(piece->id));
        sender.id = piece->id;
        if (is_wanted && (piece->offset == 0 || !sender.is_stored)) {
            exit_code = cli_backup_uploads_send(span_of(piece->data.data, piece->data.len),
                                                piece->offset, &sender);
            called_ms = monoclock_ms();
        } else if (sender.only && monoclock_ms() - called_ms > SEND_KEEPALIVE_MS) {
            exit_code = cli_backup_uploads_send(SPAN(""), 0, &keepalive);
            called_ms = monoclock_ms();
        }
        if (exit_code == CLI_EXIT_OK)
            exit_code = cli_backup_file_next_upload(file, &piece);
    }
    return exit_code;
}
