/* SPDX-License-Identifier: Apache-2.0 */
/* One attempt at a run, as shared between the admin loop and the backup thread that does it.
 * The loop sets the inputs, then touches only the cells until the attempt has returned. Errors
 * have their text in target.error. */
#pragma once

#include "base/event/atomic_cell.h"
#include "base/sys/token_bucket.h"
#include "cluster/services/repository/repository_catalog.h"
#include "cluster/services/repository/repository_index.h"

struct services_context;

enum backup_work_phase {
    BACKUP_WORK_STARTING,
    BACKUP_WORK_DATABASE,
    BACKUP_WORK_UPLOADS,
    BACKUP_WORK_RETENTION,
    BACKUP_WORK_VERIFYING,
};

struct backup_work {
    struct arena arena;

    /* Inputs, in the arena. */
    struct services_context *services;
    const Admin__BackupSchedule *schedule;
    const Admin__BackupState *state; /* with the claimed run */

    /* From the loop. */
    struct atomic_cell is_cancelled;
    struct atomic_cell lease_ms; /* monoclock; until then no other node takes over */

    /* From the thread. */
    struct atomic_cell phase; /* enum backup_work_phase */
    struct atomic_cell percent;
    struct atomic_cell sent_size;
    struct atomic_cell active_ms; /* monoclock; when it was last not blocked */

    /* Results. */
    int rc;
    bool has_key, has_catalog; /* repository.key and catalog are the target's */
    bool is_state_damaged;     /* this node's, so another node should take the backup */
    struct strbuf warning;
    struct strbuf gap;            /* why the stored backup may lack uploaded files */
    Admin__BackupSummary summary; /* of the backup taken or verified */

    struct target target; /* its config is an input */
    struct repository repository;
    struct repository_catalog catalog;
    FILE *index;
    struct token_bucket rate;
    bool has_returned; /* the loop's */
};

/* The rest is for the thread. */

/* Connects the target and the repository to the schedule, the rate limit and the lease. */
int backup_work_open(struct backup_work *w);

/* Waits. Returns 0, or ERR_CLOSED as soon as the attempt must stop. */
int backup_work_sleep(struct backup_work *w, uint64_t ms);

void backup_work_report(struct backup_work *w, enum backup_work_phase phase, uint64_t done,
                        uint64_t total);

void backup_work_warn(struct backup_work *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Whether the listing of its folder shows the entry's object, with the right size. One with
 * another size is deleted. Returns 1, 0 or an error. */
int backup_work_has(struct backup_work *w, const struct repository_listing *folder,
                    const struct repository_index_entry *entry);

/* Lists the folder that holds an object. */
int backup_work_list(struct backup_work *w, const struct repository_object *object,
                     struct repository_listing *folder);

/* Adds an entry, whose object is in the target, to the index and to the summary's totals. */
int backup_work_add(struct backup_work *w, const struct repository_index_entry *entry);
