/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/core/cli_backup_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/core/cli_new_file.h"
#include "base/sys/file_cipher.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"

enum { PASSPHRASE_MAX = 1024, READ_SIZE = 256 << 10, BACKUP_FORMAT = 1 + COMMAND_LEVEL };

struct cli_backup_file {
    char *path;
    struct cli_new_file written;
    FILE *file; /* that is read */
    struct file_cipher *sealing;
    struct strbuf sealed, plain; /* ciphertext and plaintext buffers */
    struct arena head;           /* holds about */
    Admin__Backup *about;
    uint64_t left;      /* database bytes still expected */
    struct arena piece; /* holds the current upload's */
};

static int file_failed(const char *path)
{
    cli_output_error(NULL, "%s: %s", path, strerror(errno));
    return CLI_EXIT_REFUSED;
}

int cli_backup_file_passphrase(const struct cli_command *command, struct strbuf *ret_passphrase)
{
    const char *path = command->passphrase_file;
    if (!path) {
        cli_output_error("a file whose first line is the passphrase",
                         "--passphrase-file is missing");
        return CLI_EXIT_USAGE;
    }
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return file_failed(path);
    char *line = strbuf_reserve(ret_passphrase, PASSPHRASE_MAX);
    const ssize_t got = read(fd, line, PASSPHRASE_MAX); /* unbuffered, so stdio keeps no copy */
    (void)close(fd);
    line[MAX(got, 0)] = '\0';
    ret_passphrase->size = strcspn(line, "\r\n");
    if (ret_passphrase->size > 0 && ret_passphrase->size < PASSPHRASE_MAX)
        return CLI_EXIT_OK;
    cli_output_error(NULL, "%s: the first line must be a passphrase of 1 to %d bytes", path,
                     PASSPHRASE_MAX - 1);
    return CLI_EXIT_USAGE;
}

void cli_backup_file_close(struct cli_backup_file *f)
{
    if (!f)
        return;
    if (f->file)
        (void)fclose(f->file);
    cli_new_file_done(&f->written);
    file_cipher_free(f->sealing);
    arena_done(&f->head);
    arena_done(&f->piece);
    strbuf_done(&f->sealed);
    strbuf_wipe(&f->plain);
    free(f->path);
    free(f);
}

static void free_backupfile(struct cli_backup_file **f)
{
    cli_backup_file_close(*f);
}

static struct cli_backup_file *backupfile_new(const char *path)
{
    struct cli_backup_file *f = mem_zeroed(1, sizeof(*f));
    f->path = mem_text(path, strlen(path));
    return f;
}

/* ---- Writing ---------------------------------------------------------------------------- */

static int file_write_sealed(struct cli_backup_file *f)
{
    const int exit_code = cli_new_file_write(&f->written, strbuf_span(&f->sealed));
    strbuf_clear(&f->sealed);
    return exit_code;
}

int cli_backup_file_create(const char *path, struct span passphrase,
                           struct cli_backup_file **ret_file)
{
    CLEANUP(free_backupfile) struct cli_backup_file *f = backupfile_new(path);
    const int exit_code = cli_new_file_create(&f->written, f->path);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    f->sealing = file_cipher_new(passphrase, FILE_CIPHER_COST, &f->sealed);
    *ret_file = STEAL(f);
    return CLI_EXIT_OK;
}

int cli_backup_file_add(struct cli_backup_file *f, struct span piece, bool is_last)
{
    file_cipher_add(f->sealing, piece, is_last, &f->sealed);
    return file_write_sealed(f);
}

int cli_backup_file_add_message(struct cli_backup_file *f, const ProtobufCMessage *message)
{
    strbuf_clear(&f->plain);
    rpc_message_pack(message, &f->plain);
    return cli_backup_file_add(f, strbuf_span(&f->plain), false);
}

int cli_backup_file_finish(struct cli_backup_file *f)
{
    return cli_new_file_finish(&f->written);
}

/* ---- Reading ---------------------------------------------------------------------------- */

static int file_is_damaged(const struct cli_backup_file *f)
{
    cli_output_error("use another copy of the backup", "%s is damaged or truncated", f->path);
    return CLI_EXIT_REFUSED;
}

static int file_is_refused(const struct cli_backup_file *f, int rc)
{
    if (rc == ERR_DENIED)
        cli_output_error(NULL, "%s: wrong passphrase", f->path);
    else if (rc == ERR_FOREIGN)
        cli_output_error("update presencectl", "%s was created by a newer version", f->path);
    else if (rc == ERR_PROTOCOL)
        cli_output_error(NULL, "%s is not a backup", f->path);
    else
        return file_is_damaged(f);
    return CLI_EXIT_REFUSED;
}

/* Reads more ciphertext into `sealed`. False at the end of the file or on a read error. */
static bool file_read_more(struct cli_backup_file *f)
{
    const size_t got = fread(strbuf_reserve(&f->sealed, READ_SIZE), 1, READ_SIZE, f->file);
    f->sealed.size += got;
    return got > 0;
}

/* Decrypts the next chunk into `plain`. */
static int file_next_piece(struct cli_backup_file *f)
{
    int rc = 0;
    do {
        struct cursor in = cursor_of(f->sealed.data, f->sealed.size);
        rc = file_cipher_next(f->sealing, &in, &f->plain);
        strbuf_consume(&f->sealed, f->sealed.size - cursor_left(&in));
    } while (rc == 0 && file_read_more(f));
    if (ferror(f->file))
        return file_failed(f->path);
    return rc == 1 ? CLI_EXIT_OK : file_is_damaged(f);
}

/* Whether the final chunk has been read and nothing follows it. */
static bool file_is_over(struct cli_backup_file *f)
{
    return file_cipher_is_over(f->sealing) && f->sealed.size == 0 && !file_read_more(f);
}

/* The current chunk as a message, or NULL. */
static void *file_unpack(const struct cli_backup_file *f,
                         const ProtobufCMessageDescriptor *type, struct arena *arena)
{
    ProtobufCMessage *message = NULL;
    const int rc = rpc_message_unpack_large(type, strbuf_span(&f->plain), FILE_CIPHER_PIECE_MAX,
                                            arena, &message);
    return rc == 0 ? message : NULL;
}

static int file_read_about(struct cli_backup_file *f)
{
    const int exit_code = file_next_piece(f);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    f->about = file_unpack(f, &admin__backup__descriptor, &f->head);
    if (!f->about)
        return file_is_damaged(f);
    if (f->about->format > BACKUP_FORMAT)
        return file_is_refused(f, ERR_FOREIGN);
    f->left = f->about->size;
    if (f->about->database_format)
        f->about->format = f->about->database_format;
    f->about->database_format = 0;
    return CLI_EXIT_OK;
}

int cli_backup_file_open(const char *path, struct span passphrase,
                         struct cli_backup_file **ret_file)
{
    CLEANUP(free_backupfile) struct cli_backup_file *f = backupfile_new(path);
    f->file = fopen(path, "re");
    if (!f->file)
        return file_failed(path); /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees it */
    while (f->sealed.size < FILE_CIPHER_HEAD_SIZE && file_read_more(f)) {
    }
    const int rc = file_cipher_open(
        passphrase, span_first(strbuf_span(&f->sealed), FILE_CIPHER_HEAD_SIZE), &f->sealing);
    if (rc < 0)
        return file_is_refused(f, rc);
    strbuf_consume(&f->sealed, FILE_CIPHER_HEAD_SIZE);
    const int exit_code = file_read_about(f);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    *ret_file = STEAL(f);
    return CLI_EXIT_OK;
}

const Admin__Backup *cli_backup_file_about(const struct cli_backup_file *f)
{
    return f->about;
}

int cli_backup_file_next(struct cli_backup_file *f, struct span *ret_bytes)
{
    *ret_bytes = SPAN("");
    if (f->left == 0)
        return CLI_EXIT_OK;
    const int exit_code = file_next_piece(f);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    if (f->plain.size == 0 || f->plain.size > f->left)
        return file_is_damaged(f);
    f->left -= f->plain.size;
    *ret_bytes = strbuf_span(&f->plain);
    return CLI_EXIT_OK;
}

int cli_backup_file_next_upload(struct cli_backup_file *f,
                                const Admin__BackupUploadPiece **ret_piece)
{
    for (*ret_piece = NULL; !*ret_piece;) {
        const int exit_code = file_next_piece(f);
        if (exit_code != CLI_EXIT_OK)
            return exit_code;
        if (f->plain.size == 0)
            return file_is_over(f) ? CLI_EXIT_OK : file_is_damaged(f);
        arena_done(&f->piece);
        const Admin__BackupUploadPiece *piece =
            file_unpack(f, &admin__backup_upload_piece__descriptor, &f->piece);
        if (!piece || !f->about->has_uploads)
            return file_is_damaged(f);
        if (piece->gap[0])
            f->about->upload_gap = arena_text(&f->head, span_text(piece->gap));
        else
            *ret_piece = piece;
    }
    f->about->uploads += (*ret_piece)->offset + (*ret_piece)->data.len == (*ret_piece)->size;
    return CLI_EXIT_OK;
}
