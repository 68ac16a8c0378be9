/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_target.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/cluster/cli_backup.h"
#include "admin/cli/cluster/cli_backup_uploads.h"
#include "admin/cli/cluster/cli_tables.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/repository/repository_catalog.h"
#include "cluster/services/repository/repository_key.h"
#include "cluster/services/repository/repository_verify.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"

enum { TARGET_FILE_MAX = 65536, TARGET_FORMAT = 1 + COMMAND_LEVEL, TARGET_FILES_MAX = 1 << 21 };

/* The manifest or a file, in the checkpoint's stream. */
struct target_part {
    struct repository_object object;
    uint64_t end; /* offset */
};

struct cli_target {
    struct cli_command *command;
    struct strbuf passphrase, password, private_key, secret_key, ca;
    struct strbuf absolute; /* the argument, if it is a relative path */
    const char *host_keys[CLI_GIVEN_MAX];
    struct target target;
    struct repository repository;
    struct repository_listing folders; /* the repositories that have backups */
    struct repository_catalog catalog;

    const Admin__BackupSummary *summary;
    Admin__Backup about;
    FILE *index;
    struct target_part *parts;
    size_t part_count;
    int exit_code; /* of a failure that has been printed */
};

bool cli_target_is_target(const struct cli_command *command)
{
    const char *argument = command->args[0];
    struct stat status;
    return cli_command_flag(command, "backup") ||
           span_has_prefix(span_text(argument), SPAN(TARGET_SFTP_SCHEME)) ||
           (span_has_prefix(span_text(argument), SPAN(TARGET_S3_SCHEME)) &&
            strstr(argument, "://")) ||
           (stat(argument, &status) == 0 && S_ISDIR(status.st_mode));
}

static int target_exit(const struct cli_target *t, int rc)
{
    if (rc == 0 || t->exit_code != CLI_EXIT_OK)
        return t->exit_code;
    cli_output_error(t->target.hint[0] ? t->target.hint : NULL, "%s", t->target.error);
    return rc == ERR_INVALID ? CLI_EXIT_USAGE : CLI_EXIT_REFUSED;
}

/* ---- Connecting -------------------------------------------------------------------------- */

/* As when the schedule's secret was read from the same file. */
static void target_drop_byte_order_mark(struct strbuf *text)
{
    if (span_has_prefix(strbuf_span(text), SPAN("\xef\xbb\xbf")))
        strbuf_consume(text, 3);
}

/* The text is empty without the flag. */
static int target_read_file(struct cli_target *t, const char *flag, struct strbuf *ret_text)
{
    const char *path = cli_command_flag(t->command, flag);
    char *text = strbuf_reserve(ret_text, TARGET_FILE_MAX + 1);
    FILE *file = path ? fopen(path, "re") : NULL;
    ret_text->size = file ? fread(text, 1, TARGET_FILE_MAX + 1, file) : 0;
    const int error = path && (!file || ferror(file))    ? errno
                      : ret_text->size > TARGET_FILE_MAX ? EFBIG
                                                         : 0;
    text[ret_text->size] = '\0';
    if (file)
        (void)fclose(file);
    target_drop_byte_order_mark(ret_text);
    return error ? target_fail(&t->target, ERR_STORAGE, NULL, "%s: %s", path, strerror(error))
                 : 0;
}

static const char *target_first_line(struct strbuf *text)
{
    text->data[strcspn(text->data, "\r\n")] = '\0';
    return text->data;
}

static int target_connect(struct cli_target *t)
{
    const struct cli_command *command = t->command;
    struct target_config *config = &t->target.config;
    t->repository.target = &t->target;
    t->exit_code = cli_backup_file_passphrase(command, &t->passphrase);
    int rc =
        t->exit_code ? ERR_INVALID : target_read_file(t, "sftp-password-file", &t->password);
    if (rc == 0)
        rc = target_read_file(t, "private-key-file", &t->private_key);
    if (rc == 0)
        rc = target_read_file(t, "s3-secret-key-file", &t->secret_key);
    if (rc == 0)
        rc = target_read_file(t, "ca-certificate", &t->ca);
    if (rc < 0)
        return rc;
    target_drop_byte_order_mark(&t->passphrase);
    config->password = target_first_line(&t->password);
    config->private_key = t->private_key.data;
    config->access_key = cli_command_text(command, "s3-access-key");
    config->secret_key = target_first_line(&t->secret_key);
    config->credentials_path = cli_command_text(command, "s3-credentials-path");
    config->encryption = config->kms_key = "";
    config->region = cli_command_text(command, "s3-region");
    config->is_virtual_host = cli_command_flag(command, "s3-virtual-host") != NULL;
    config->ca = t->ca.data;
    config->uses_proxy_variables = true;
    config->host_keys = t->host_keys;
    for (size_t i = 0; i < command->given_count; i++)
        if (strcmp(command->given[i].flag->name, "host-key") == 0)
            t->host_keys[config->host_key_count++] = command->given[i].value;
    config->location = command->args[0];
    if (config->location[0] != '/' && !strstr(config->location, "://")) {
        CLEANUP(mem_release) char *here = getcwd(NULL, 0);
        strbuf_printf(&t->absolute, "%s/%s", here ? here : "", config->location);
        config->location = t->absolute.data;
    }
    return repository_open_target(&t->target);
}

static void target_enter(struct cli_target *t, const char *folder)
{
    (void)snprintf(t->repository.folder, sizeof(t->repository.folder), "%s%s", folder,
                   folder[0] ? "/" : "");
}

/* Whether a name ends like "-0123456789abcdef", as a cluster's folder does. */
static bool target_is_repository_name(const char *name)
{
    const char *id = strrchr(name, '-');
    return id && strlen(id + 1) == 16 && strspn(id + 1, "0123456789abcdef") == 16;
}

/* Finds the repositories that hold the backup `wanted`, or with "" any. */
static int target_find_folders(struct cli_target *t, const char *wanted)
{
    CLEANUP(repository_listing_done) struct repository_listing backups = {0};
    struct repository_listing *folders = &t->folders;
    size_t kept = 0;
    int rc = repository_list(&t->repository, "", folders);
    if (rc == 0 && repository_find(folders, REPOSITORY_BACKUPS) &&
        repository_find(folders, REPOSITORY_DATABASE)) {
        folders->names[0].name = "";
        folders->count = 1;
        return 0;
    }
    for (size_t i = 0; rc == 0 && i < folders->count; i++) {
        if (!target_is_repository_name(folders->names[i].name))
            continue;
        bool has = false;
        target_enter(t, folders->names[i].name);
        rc = repository_list(&t->repository, REPOSITORY_BACKUPS, &backups);
        for (size_t k = 0; k < backups.count && !has; k++)
            has = wanted[0] ? strcmp(wanted, backups.names[k].name) == 0
                            : repository_catalog_time(backups.names[k].name) > 0;
        if (has)
            folders->names[kept++] = folders->names[i];
    }
    folders->count = kept;
    return rc;
}

static int target_unlock(struct cli_target *t, const char *folder)
{
    target_enter(t, folder);
    const int rc = repository_key_unlock(&t->repository, strbuf_span(&t->passphrase));
    return rc < 0 ? rc : repository_catalog_read(&t->repository, &t->catalog);
}

static char *target_location(const struct cli_target *t, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const char *location = t->target.config.location;
    strbuf_printf(&text, "%.*s/%s", target_name_size(location), location, t->repository.folder);
    return arena_text(arena, span_of(text.data, text.size - 1));
}

void cli_target_close(struct cli_target **target)
{
    struct cli_target *t = *target;
    if (!t)
        return;
    target_close(&t->target);
    repository_index_close(&t->index);
    repository_catalog_done(&t->catalog);
    repository_listing_done(&t->folders);
    strbuf_wipe(&t->passphrase);
    strbuf_wipe(&t->password);
    strbuf_wipe(&t->private_key);
    strbuf_wipe(&t->secret_key);
    strbuf_done(&t->ca);
    strbuf_done(&t->absolute);
    explicit_bzero(t->repository.key, sizeof(t->repository.key));
    free(t->parts);
    free(t);
}

/* ---- Listing ----------------------------------------------------------------------------- */

static void target_add_backups(const struct cli_target *t, struct arena *arena,
                               Admin__BackupSummaryList *list)
{
    Admin__BackupSummary **all =
        arena_zeroed(arena, (list->n_backups + t->catalog.count) * sizeof(void *));
    for (size_t i = 0; i < list->n_backups; i++)
        all[i] = list->backups[i];
    list->backups = all;
    for (size_t i = 0; i < t->catalog.count; i++) {
        CLEANUP(strbuf_done) struct strbuf packed = {0};
        ProtobufCMessage *copy = NULL;
        t->catalog.backups[i]->location = target_location(t, arena);
        t->catalog.backups[i]->index_object = arena_text(arena, SPAN(""));
        t->catalog.backups[i]->reference.len = 0;
        rpc_message_pack(&t->catalog.backups[i]->base, &packed);
        if (rpc_message_unpack(t->catalog.backups[i]->base.descriptor, strbuf_span(&packed),
                               arena, &copy) == 0)
            all[list->n_backups++] = (void *)copy;
    }
}

int cli_target_list(struct cli_command *command, struct arena *arena,
                    Admin__BackupSummaryList *ret_list)
{
    CLEANUP(cli_target_close) struct cli_target *t = mem_zeroed(1, sizeof(*t));
    t->command = command;
    int rc = target_connect(t);
    if (rc == 0)
        rc = target_find_folders(t, "");
    if (rc < 0)
        return target_exit(t, rc);
    for (size_t i = 0; i < t->folders.count; i++) {
        rc = target_unlock(t, t->folders.names[i].name);
        if (rc == 0)
            target_add_backups(t, arena, ret_list);
        else if (target_exit(t, rc) && rc != ERR_DENIED) /* clusters may differ in that */
            return CLI_EXIT_REFUSED;
    }
    return t->folders.count > 0 && ret_list->n_backups == 0 && rc < 0 ? CLI_EXIT_REFUSED
                                                                      : CLI_EXIT_OK;
}

/* ---- Choosing a backup ------------------------------------------------------------------- */

static int target_choose(struct cli_target *t, const char *name)
{
    CLEANUP(strbuf_done) struct strbuf folders = {0};
    const char *location = t->target.config.location;
    int rc = target_find_folders(t, name);
    if (rc == 0 && t->folders.count > 1) {
        for (size_t i = 0; i < t->folders.count; i++)
            strbuf_printf(&folders, "%s%s", i ? ", " : "", t->folders.names[i].name);
        return target_fail(&t->target, ERR_INVALID,
                           "add one of these folders to the target, or choose with --backup",
                           "%s holds backups of several clusters or schedules: %s", location,
                           folders.data);
    }
    if (rc == 0 && t->folders.count == 1)
        rc = target_unlock(t, t->folders.names[0].name);
    return rc < 0 ? rc
                  : repository_catalog_find(&t->repository, &t->catalog, name, &t->summary);
}

static int target_add_part(const struct repository_index_entry *entry, void *arg)
{
    struct cli_target *t = arg;
    const size_t at = entry->type == REPOSITORY_INDEX_FILE ? 1 + (size_t)entry->file : 0;
    if (entry->type != REPOSITORY_INDEX_UPLOAD && at < t->part_count)
        t->parts[at] = (struct target_part){.object = entry->object, .end = entry->size};
    return 0;
}

static int target_read_index(struct cli_target *t)
{
    const Admin__BackupSummary *s = t->summary;
    const char *directory = getenv("TMPDIR");
    if (s->format > TARGET_FORMAT || s->database_files > TARGET_FILES_MAX)
        return target_fail(&t->target, ERR_FOREIGN, "update presenced",
                           "backup %s was created by a newer version, %s", s->name, s->version);
    t->part_count = 1 + s->database_files;
    t->parts = mem_zeroed(t->part_count, sizeof(*t->parts));
    int rc = repository_index_open(&t->repository, directory ? directory : "/tmp", &t->index);
    if (rc == 0)
        rc = repository_index_fetch(&t->repository, s, t->index);
    if (t->index && (rc == ERR_CORRUPT || rc == ERR_NOT_FOUND))
        return target_fail(&t->target, rc, "choose another backup with --backup",
                           "backup %s lacks its index: %s", s->name, t->target.error);
    if (rc == 0)
        rc = repository_index_walk(&t->repository, t->index, target_add_part, t);
    for (size_t i = 1; i < t->part_count; i++)
        t->parts[i].end += t->parts[i - 1].end;
    if (rc == 0 && t->parts[t->part_count - 1].end != s->database_size)
        return target_fail(&t->target, ERR_CORRUPT, "choose another backup with --backup",
                           "the index of backup %s does not match its summary", s->name);
    return rc;
}

int cli_target_open(struct cli_command *command, struct cli_target **ret_target)
{
    const char *name = cli_command_flag(command, "backup");
    struct cli_target *t = *ret_target = mem_zeroed(1, sizeof(*t));
    t->command = command;
    int rc = target_connect(t);
    if (rc == 0)
        rc = target_choose(t, name ? name : "");
    if (rc == 0)
        rc = target_read_index(t);
    if (rc < 0)
        return target_exit(t, rc);
    const Admin__BackupSummary *s = t->summary;
    admin__backup__init(&t->about);
    t->about.domain = s->domain;
    t->about.index = s->index;
    t->about.taken_us = s->taken_us;
    t->about.users = s->users;
    t->about.size = s->database_size;
    t->about.manifest = s->reference;
    t->about.version = s->version;
    t->about.format = s->format;
    t->about.has_uploads = true;
    t->about.uploads = s->uploads;
    t->about.upload_gap = s->warning;
    if (s->damage[0])
        cli_output_error(NULL, "backup %s is marked as damaged: %s", s->name, s->damage);
    return CLI_EXIT_OK;
}

const Admin__Backup *cli_target_about(const struct cli_target *t)
{
    return &t->about;
}

void cli_target_print(const struct cli_target *t)
{
    char size[CLI_OUTPUT_CELL];
    if (t->command->format == CLI_TABLE || t->command->format == CLI_WIDE)
        cli_output_line("backup %s of schedule %s, with %" PRIu64 " uploaded files: %s in all",
                        t->summary->name, t->summary->schedule, t->summary->uploads,
                        cli_output_bytes(size, t->summary->total_size));
}

/* ---- Reading it -------------------------------------------------------------------------- */

static void target_verified(uint64_t done, uint64_t total, void *arg)
{
    struct cli_backup_progress *progress = arg;
    progress->size = total;
    cli_backup_advance(progress, done);
}

int cli_target_verify(struct cli_target *t)
{
    struct cli_backup_progress progress = {.what = "verify"};
    const struct repository_verify_options options = {.index = t->index,
                                                      .tables = cli_tables_config(),
                                                      .progress = target_verified,
                                                      .arg = &progress};
    const int rc = repository_verify_backup(&t->repository, t->summary, &options);
    cli_backup_advance(&progress, progress.size);
    return target_exit(t, rc);
}

/* One object on its way to the node. */
struct target_stream {
    struct cli_target *target;
    uint64_t offset;
    cli_target_take_fn take;
    void *arg;
};

static int target_pass_on(struct span bytes, void *arg)
{
    struct target_stream *s = arg;
    s->target->exit_code = s->take(bytes, s->offset, s->arg);
    s->offset += bytes.size;
    return s->target->exit_code == CLI_EXIT_OK ? 0 : ERR_CLOSED;
}

int cli_target_read(struct cli_target *t, uint64_t offset, cli_target_take_fn take, void *arg)
{
    char path[REPOSITORY_PATH_SIZE];
    size_t low = 0, high = t->part_count;
    while (low < high) { /* the first part that ends after the offset */
        const size_t middle = low + (high - low) / 2;
        if (t->parts[middle].end <= offset)
            low = middle + 1;
        else
            high = middle;
    }
    if (low == t->part_count)
        return target_exit(t,
                           target_fail(&t->target, ERR_PROTOCOL, "start the restore again",
                                       "the node expects more data than the backup contains"));
    struct target_stream stream = {
        .target = t, .offset = low ? t->parts[low - 1].end : 0, .take = take, .arg = arg};
    (void)repository_object_path(&t->parts[low].object, path);
    int rc = repository_get(&t->repository, path, target_pass_on, &stream);
    if (rc == 0 && stream.offset != t->parts[low].end)
        rc = repository_fail(&t->repository, ERR_CORRUPT, path, "has the wrong size");
    if (rc == ERR_CORRUPT || rc == ERR_NOT_FOUND)
        rc = target_fail(&t->target, rc, "choose another backup with --backup",
                         "backup %s lacks a database file: %s", t->summary->name,
                         t->target.error);
    return target_exit(t, rc);
}

/* ---- Uploads ----------------------------------------------------------------------------- */

struct target_uploads {
    struct cli_target *target;
    struct cli_backup_progress progress;
    struct cli_backup_uploads_sender sender;
    uint64_t skipped_count;
};

static int target_send_upload(const struct repository_index_entry *entry, void *arg)
{
    struct target_uploads *u = arg;
    struct cli_target *t = u->target;
    struct target_stream stream = {
        .target = t, .take = cli_backup_uploads_send, .arg = &u->sender};
    if (entry->type != REPOSITORY_INDEX_UPLOAD ||
        (u->sender.only && !hashmap_find(u->sender.only, span_text(entry->upload))))
        return 0;
    u->sender.id = entry->upload;
    int rc = target_pass_on(SPAN(""), &stream); /* asks whether the node has it */
    if (rc == 0 && !u->sender.is_stored)
        rc = repository_index_get(&t->repository, entry, target_pass_on, &stream);
    cli_backup_advance(&u->progress, u->progress.done + entry->size);
    if (rc != ERR_CORRUPT && rc != ERR_NOT_FOUND && rc != ERR_FOREIGN)
        return rc;
    if (!cli_command_flag(t->command, "skip-damaged-uploads"))
        return target_fail(&t->target, rc, "--skip-damaged-uploads restores the rest",
                           "backup %s lacks an upload: %s", t->summary->name, t->target.error);
    u->skipped_count++;
    return 0;
}

int cli_target_send_uploads(struct cli_target *t, const struct hashmap *only)
{
    struct target_uploads u = {
        .target = t,
        .sender = {.command = t->command, .only = only},
        .progress = {.what = "uploads", .size = t->summary->total_size - t->about.size}};
    const int rc = repository_index_walk(&t->repository, t->index, target_send_upload, &u);
    cli_backup_advance(&u.progress, u.progress.size);
    if (rc == 0 && u.skipped_count > 0)
        cli_output_error(NULL, "%" PRIu64 " damaged or missing uploads were skipped",
                         u.skipped_count);
    return target_exit(t, rc);
}
