/* SPDX-License-Identifier: Apache-2.0 */
/* The backups of a repository (repository.h). A backup exists once its summary does. Its name
 * is the time at which it was queued, "20270131-020000" in UTC, so names sort by age. */
#pragma once

#include "cluster/services/repository/repository.h"
#include "presenced/admin/v1/backup_schedule.pb-c.h"

enum { REPOSITORY_CATALOG_NAME_SIZE = 16 }; /* with the NUL */

/* Oldest first. A backup whose summary is damaged has only name, time and error. Zeroed is
 * empty. */
struct repository_catalog {
    struct arena arena;
    Admin__BackupSummary **backups;
    size_t count;
};

/* Both pure. The time of a text that is no name is 0. */
void repository_catalog_name(uint64_t us, char ret_name[REPOSITORY_CATALOG_NAME_SIZE]);
uint64_t repository_catalog_time(const char *name);

/* Replaces the catalog. */
int repository_catalog_read(struct repository *r, struct repository_catalog *catalog);
void repository_catalog_done(struct repository_catalog *catalog);

/* A backup by name, or with "" the newest. Fails if it is missing or its summary is damaged. */
int repository_catalog_find(struct repository *r, const struct repository_catalog *catalog,
                            const char *name, const Admin__BackupSummary **ret_summary);

/* Stores a summary, after passing the fence. */
int repository_catalog_add(struct repository *r, const Admin__BackupSummary *summary);

/* Sets the damage of one of the catalog's summaries, also in the target. "" clears it. */
int repository_catalog_mark(struct repository *r, struct repository_catalog *catalog,
                            Admin__BackupSummary *summary, const char *damage);
