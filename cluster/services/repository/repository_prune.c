/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/repository_prune.h"

#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"

enum { FILTER_BITS = 1 << 27, FILTER_HASHES = 4 };

/* ---- Backups ----------------------------------------------------------------------------- */

static bool prune_is_usable(const Admin__BackupSummary *backup)
{
    return !backup->error[0] && !backup->damage[0];
}

bool repository_prune_keeps(const struct repository_catalog *catalog, size_t n,
                            const struct repository_prune_policy *policy)
{
    const Admin__BackupSummary *backup = catalog->backups[n];
    size_t newer = 0;
    bool has_newer_complete = false;
    for (size_t i = n + 1; i < catalog->count; i++) {
        const Admin__BackupSummary *other = catalog->backups[i];
        newer +=
            prune_is_usable(other) && (!policy->jump_us || other->taken_us <= policy->jump_us);
        has_newer_complete =
            has_newer_complete || (prune_is_usable(other) && !other->warning[0]);
        if (newer >= policy->count && has_newer_complete)
            break;
    }
    return newer < policy->count || backup->taken_us > policy->since_us ||
           strcmp(backup->name, policy->latest) == 0 ||
           (!has_newer_complete && prune_is_usable(backup) && !backup->warning[0]);
}

int repository_prune_backups(struct repository *r, struct repository_catalog *catalog,
                             const struct repository_prune_policy *policy)
{
    int rc = 0;
    size_t kept = 0;
    for (size_t i = 0; i < catalog->count; i++) {
        if (rc == 0 && !repository_prune_keeps(catalog, i, policy)) {
            rc = repository_remove(r, REPOSITORY_BACKUPS, catalog->backups[i]->name);
            if (rc == 0 && catalog->backups[i]->damage[0])
                (void)repository_catalog_mark(r, catalog, catalog->backups[i], "");
            if (rc == 0)
                continue;
        }
        catalog->backups[kept++] = catalog->backups[i];
    }
    const int removed = (int)(catalog->count - kept);
    catalog->count = kept;
    return rc < 0 ? rc : removed;
}

/* ---- Objects ----------------------------------------------------------------------------- */

struct filter {
    uint8_t *bits;
    uint8_t salt[8];
};

static void filter_done(struct filter *f)
{
    free(f->bits);
}

/* Whether the id may have been added before. */
static bool filter_visit(struct filter *f, const uint8_t id[REPOSITORY_ID_SIZE], bool adds)
{
    uint8_t input[sizeof(f->salt) + REPOSITORY_ID_SIZE];
    bool has = true;
    memcpy(input, f->salt, sizeof(f->salt));
    memcpy(input + sizeof(f->salt), id, REPOSITORY_ID_SIZE);
    const uint64_t hash = hashmap_hash(span_of(input, sizeof(input)));
    for (uint64_t i = 0; i < FILTER_HASHES; i++) {
        const uint64_t bit = ((hash & UINT32_MAX) + i * (hash >> 32U | 1U)) % FILTER_BITS;
        const uint8_t mask = (uint8_t)(1U << bit % 8);
        has = has && (f->bits[bit / 8] & mask);
        if (adds)
            f->bits[bit / 8] |= mask;
    }
    return has;
}

static int prune_mark_entry(const struct repository_index_entry *entry, void *arg)
{
    (void)filter_visit(arg, entry->object.id, true);
    return 0;
}

static int prune_mark(struct repository *r, const Admin__BackupSummary *backup, FILE *index,
                      struct filter *used)
{
    struct repository_object object;
    if (backup->error[0])
        return target_fail(r->target, ERR_CORRUPT, NULL, "%s", backup->error);
    int rc = repository_index_object(r, backup, &object);
    if (rc < 0)
        return rc;
    (void)filter_visit(used, object.id, true);
    rc = repository_index_fetch(r, backup, index);
    return rc < 0 ? rc : repository_index_walk(r, index, prune_mark_entry, used);
}

static bool prune_is_partial(const char *name)
{
    const char *ending = strrchr(name, '.');
    return ending && strcmp(ending, REPOSITORY_PARTIAL) == 0;
}

/* Files with other names than ours stay. */
static int prune_folder(struct repository *r, const char *folder, struct filter *used)
{
    CLEANUP(repository_listing_done) struct repository_listing files = {0};
    uint8_t id[REPOSITORY_ID_SIZE];
    int rc = repository_list(r, folder, &files);
    for (size_t i = 0; rc == 0 && i < files.count; i++) {
        const char *name = files.names[i].name;
        if (prune_is_partial(name) ||
            (repository_parse_id(name, id) && !filter_visit(used, id, false)))
            rc = repository_remove(r, folder, name);
    }
    return rc;
}

static int prune_tree(struct repository *r, const char *tree, struct filter *used)
{
    CLEANUP(repository_listing_done) struct repository_listing folders = {0};
    char path[REPOSITORY_PATH_SIZE];
    int rc = repository_list(r, tree, &folders);
    for (size_t i = 0; rc == 0 && i < folders.count; i++) {
        if (strlen(folders.names[i].name) != 2)
            continue;
        (void)snprintf(path, sizeof(path), "%s/%s", tree, folders.names[i].name);
        rc = prune_folder(r, path, used);
    }
    return rc;
}

int repository_prune_objects(struct repository *r, const struct repository_catalog *catalog,
                             FILE *index)
{
    CLEANUP(filter_done) struct filter used = {.bits = mem_zeroed(FILTER_BITS / 8, 1)};
    entropy_fill(used.salt, sizeof(used.salt));
    int rc = repository_index_walk(r, index, prune_mark_entry, &used);
    for (size_t i = 0; rc == 0 && i < catalog->count; i++)
        rc = prune_mark(r, catalog->backups[i], index, &used);
    if (rc == 0)
        rc = prune_folder(r, REPOSITORY_BACKUPS, &used);
    if (rc == 0)
        rc = prune_tree(r, REPOSITORY_DATABASE, &used);
    if (rc == 0)
        rc = prune_tree(r, REPOSITORY_UPLOADS, &used);
    return rc < 0 ? rc : repository_remove_unfinished(r);
}
