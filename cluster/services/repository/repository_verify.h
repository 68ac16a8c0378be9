/* SPDX-License-Identifier: Apache-2.0 */
/* Verifies a backup by reading and authenticating all of its objects (repository.h). */
#pragma once

#include "cluster/services/repository/repository_catalog.h"
#include "cluster/services/repository/repository_index.h"
#include "cluster/services/repository/repository_tables.h"

struct repository_verify_options {
    FILE *index; /* a temporary file to use */
    /* Renames damaged objects, so that the next backup sends them again; and marks the backups
     * of this catalog that need them, or clears the mark of one that passes. NULL: only reads.
     */
    struct repository_catalog *catalog;
    struct repository_tables_config tables; /* zeroed: tables are not verified */
    void (*progress)(uint64_t done, uint64_t total, void *arg); /* bytes */
    void *arg;
};

/* Continues after a damaged or missing object, and then returns ERR_CORRUPT, with an error that
 * names the first one and counts the others. */
int repository_verify_backup(struct repository *r, const Admin__BackupSummary *summary,
                             const struct repository_verify_options *options);
