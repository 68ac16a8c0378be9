/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/repository_catalog.h"

#include <stdio.h>
#include <time.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utc_time.h"
#include "base/util/utf8.h"
#include "proto/rpc/rpc_message.h"

#define CATALOG_NAME_FORMAT "%Y%m%d-%H%M%S" /* UTC_TIME_NAME */

enum { CATALOG_SECOND_US = 1000000 };

void repository_catalog_name(uint64_t us, char ret_name[REPOSITORY_CATALOG_NAME_SIZE])
{
    char text[UTC_TIME_SIZE];
    const size_t size = strlen(utc_time_format(us, UTC_TIME_NAME, text)) + 1;

    ret_name[0] = '\0';
    if (size <= REPOSITORY_CATALOG_NAME_SIZE)
        memcpy(ret_name, text, size);
}

uint64_t repository_catalog_time(const char *name)
{
    char again[REPOSITORY_CATALOG_NAME_SIZE];
    struct tm fields = {0};
    const time_t seconds = strptime(name, CATALOG_NAME_FORMAT, &fields) ? timegm(&fields) : 0;
    const uint64_t us = seconds > 0 ? (uint64_t)seconds * CATALOG_SECOND_US : 0;
    repository_catalog_name(us, again);
    return strcmp(name, again) == 0 ? us : 0;
}

static void catalog_path(const char *name, char ret_path[REPOSITORY_PATH_SIZE])
{
    (void)snprintf(ret_path, REPOSITORY_PATH_SIZE, REPOSITORY_BACKUPS "/%s", name);
}

static int catalog_read_one(struct repository *r, const char *name,
                            struct repository_catalog *catalog)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    char path[REPOSITORY_PATH_SIZE];
    ProtobufCMessage *message = NULL;
    catalog_path(name, path);
    int rc = repository_get_bytes(r, path, true, &bytes);
    if (rc == 0 && rpc_message_unpack(&admin__backup_summary__descriptor, strbuf_span(&bytes),
                                      &catalog->arena, &message) < 0)
        rc = repository_fail(r, ERR_CORRUPT, path, "is damaged");
    if (rc < 0 && rc != ERR_CORRUPT && rc != ERR_FOREIGN)
        return rc;
    Admin__BackupSummary *summary = (void *)message;
    if (rc < 0 || !summary) {
        summary = RPC_MESSAGE_NEW(&catalog->arena, admin__backup_summary);
        summary->taken_us = repository_catalog_time(name);
        summary->error = arena_text(&catalog->arena, span_text(r->target->error));
    }
    summary->name = arena_text(&catalog->arena, span_text(name));
    catalog->backups[catalog->count++] = summary;
    return 0;
}

/* A mark that cannot be read still counts. */
static void catalog_read_mark(struct repository *r, const struct repository_listing *files,
                              struct repository_catalog *catalog)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, text = {0};
    Admin__BackupSummary *summary = catalog->backups[catalog->count - 1];
    strbuf_printf(&path, REPOSITORY_BACKUPS "/%s" REPOSITORY_DAMAGED, summary->name);
    if (!repository_find(files, strchr(path.data, '/') + 1))
        return;
    const bool is_read = repository_get_bytes(r, path.data, true, &text) == 0 && text.size > 0;
    summary->damage = arena_text(&catalog->arena,
                                 is_read ? strbuf_span(&text) : SPAN("it failed verification"));
    utf8_repair(summary->damage);
}

int repository_catalog_mark(struct repository *r, struct repository_catalog *catalog,
                            Admin__BackupSummary *summary, const char *damage)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    int rc = r->fence ? r->fence(r->arg) : 0;
    strbuf_printf(&path, REPOSITORY_BACKUPS "/%s" REPOSITORY_DAMAGED, summary->name);
    if (damage[0] && summary->damage[0])
        return rc;
    if (rc == 0)
        rc = damage[0] ? repository_put_bytes(r, path.data, span_text(damage))
                       : repository_remove(r, REPOSITORY_BACKUPS, strchr(path.data, '/') + 1);
    if (rc == 0 || damage[0]) {
        summary->damage = arena_text(&catalog->arena, span_text(damage));
        utf8_repair(summary->damage);
    }
    return rc;
}

/* A backup that a wrong clock dated in the future would count as the newest until then. It goes
 * before those that have later log entries. */
static void catalog_place_future(struct repository_catalog *catalog)
{
    const uint64_t now_us = wallclock_us();
    for (size_t i = 1; i < catalog->count; i++) {
        Admin__BackupSummary *backup = catalog->backups[i];
        size_t at = i;
        for (; at > 0 && backup->taken_us > now_us && !backup->error[0] &&
               catalog->backups[at - 1]->index > backup->index;
             at--)
            catalog->backups[at] = catalog->backups[at - 1];
        catalog->backups[at] = backup;
    }
}

int repository_catalog_read(struct repository *r, struct repository_catalog *catalog)
{
    CLEANUP(repository_listing_done) struct repository_listing files = {0};
    repository_catalog_done(catalog);
    int rc = repository_list(r, REPOSITORY_BACKUPS, &files);
    catalog->backups = arena_zeroed(&catalog->arena, files.count * sizeof(void *));
    for (size_t i = 0; rc == 0 && i < files.count; i++) {
        if (repository_catalog_time(files.names[i].name) == 0)
            continue;
        rc = catalog_read_one(r, files.names[i].name, catalog);
        if (rc == 0)
            catalog_read_mark(r, &files, catalog);
    }
    catalog_place_future(catalog);
    return rc;
}

void repository_catalog_done(struct repository_catalog *catalog)
{
    arena_done(&catalog->arena);
    *catalog = (struct repository_catalog){0};
}

int repository_catalog_find(struct repository *r, const struct repository_catalog *catalog,
                            const char *name, const Admin__BackupSummary **ret_summary)
{
    for (size_t i = catalog->count; i-- > 0;) {
        const Admin__BackupSummary *summary = catalog->backups[i];
        if (name[0] && strcmp(name, summary->name) != 0)
            continue;
        if (summary->error[0])
            return target_fail(r->target, ERR_CORRUPT, "choose another backup with --backup",
                               "%s", summary->error);
        *ret_summary = summary;
        return 0;
    }
    return target_fail(r->target, ERR_NOT_FOUND, "presencectl backup list",
                       "%s holds no backup%s%s", r->target->config.location, name[0] ? " " : "",
                       name);
}

int repository_catalog_add(struct repository *r, const Admin__BackupSummary *summary)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    char path[REPOSITORY_PATH_SIZE];
    const int rc = r->fence ? r->fence(r->arg) : 0;
    catalog_path(summary->name, path);
    rpc_message_pack(&summary->base, &bytes);
    return rc < 0 ? rc : repository_put_bytes(r, path, strbuf_span(&bytes));
}
