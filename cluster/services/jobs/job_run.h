/* SPDX-License-Identifier: Apache-2.0 */
/* Runs one job in steps on the leader's admin loop.
 *
 * Each step is one ObjectChange. It begins with the job's row as it was before the step, at the
 * expected version, so a former leader cannot apply anything once another node has taken over.
 * The row thus records the results of the previous step. After a takeover the last step runs
 * again and must recognize its own earlier changes (job_run_wrote()), so that each line is
 * applied and counted once. Commands other than object changes follow the ObjectChange and must
 * be idempotent.
 *
 * Admin loop only. */
#pragma once

#include "base/event/wheel.h"
#include "cluster/services/jobs/job_journal.h"
#include "cluster/services/jobs/job_store.h"

struct directory_name_preview;
struct services_context;
struct job_run;
struct password_hash;

#define JOB_RUN_UNDO_TYPE "undo"

enum {
    JOB_RUN_STEP_ROWS = 250, /* changes per step; keeps each log entry quick to apply */
    JOB_RUN_REPORT_MAX = 10000,
    JOB_RUN_CONCURRENT_MAX = 3, /* jobs whose type is_concurrent */
    JOB_RUN_READ_ONLY_MAX = 2,
};

struct job_type {
    const char *name;
    bool is_concurrent; /* otherwise such jobs run one at a time, in order of submission */
    bool is_read_only;  /* runs beside all others, at most JOB_RUN_READ_ONLY_MAX at a time */
    bool has_dry_run;   /* of a job that reads a table */
    bool has_journal;   /* it can be undone (job_journal.h) */
    /* Stages a bounded amount of work and advances job->checkpoint, or ends the job. */
    void (*step)(struct job_run *run);
    /* Stages what the last step has left to the next one. May be NULL. */
    void (*cancelled)(struct job_run *run);
    void (*close)(void *state); /* releases run->state; may be NULL */
};

/* The line of input that a change belongs to. */
struct job_item {
    uint32_t line;
    const char *subject;
    uint32_t *counter; /* a counter of the job, incremented when applied; may be NULL */
};

struct job_run {
    struct services_context *services;
    const struct statedb_view *view;
    Admin__Job *job;
    void *state;                /* owned by the job type */
    bool is_repeat;             /* this step may have been applied before a takeover */
    struct arena scratch;       /* reset for each step */
    struct object_batch batch;  /* of this step */
    struct job_journal journal; /* likewise, in `scratch`; edits add their own entries */
    const struct directory_name_preview *preview; /* for the edits; the job type may set it */

    /* Private. */
    const struct job_type *type;
    struct arena arena, report_arena;
    struct wheel_timer timer;
    struct job_change *changes, **changes_tail;
    struct job_change *unsent; /* where to look for the step's next command */
    size_t change_count, pending_count;
    Admin__JobReportLine **lines;
    size_t line_count;
    char *cursor;
    const char *end_state;
    uint64_t pause_ms, proposed_us;
    bool has_rename, is_over;
};

/* Takes over a stored job; NULL if it has ended. */
struct job_run *job_run_start(struct services_context *services, const struct job_type *type,
                              const char *id);

/* Begins no further step. The job stays as it is stored, and can be started again. */
void job_run_stop(struct job_run *run);

/* Whether it has ended or stopped and no proposal is outstanding, so that it can be freed. */
bool job_run_is_over(const struct job_run *run);
void job_run_free(struct job_run *run);

/* ---- For steps ------------------------------------------------------------------------ */

/* Whether the step's log entry has room for no further row. */
bool job_run_is_entry_full(const struct job_run *run);

/* The same, or the step has enough changes or report lines. */
bool job_run_is_full(const struct job_run *run);

/* Validates and stages a change of a user (former NULL: creation), or reports the error. In a
 * dry run the change is only reported. Returns the operation, or NULL. */
Store__ObjectOp *job_run_edit(struct job_run *run, struct job_item item,
                              const Admin__EndUser *former, Admin__EndUser *user);

/* The same with a new password, which may be NULL. */
Store__ObjectOp *job_run_edit_account(struct job_run *run, struct job_item item,
                                      const Admin__EndUser *former, Admin__EndUser *user,
                                      const struct password_hash *password);

/* The same for an object of any kind, in a job that has no dry run. object NULL: deletion. */
Store__ObjectOp *job_run_edit_object(struct job_run *run, struct job_item item,
                                     const struct object_kind *kind, const void *former,
                                     void *object);

/* Stages another command. A refusal is reported as an error, or without a counter as a warning.
 */
void job_run_send(struct job_run *run, struct job_item item, const Store__Command *command);

/* Stages a setting's new value; "" is its default. */
void job_run_set_setting(struct job_run *run, const char *name, const char *value);

/* Adds a line to the report, and counts an "error" or "warning". */
void job_run_report(struct job_run *run, struct job_item item, const char *kind,
                    const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Whether a row with this version (a log index) was written after the job began. */
bool job_run_wrote(const struct job_run *run, uint64_t version);

/* The uuid for a user that this job creates for a key, by which it recognizes the user later.
 */
char *job_run_uuid(struct job_run *run, struct span key);

/* Sets the message or the cursor of the job to a copy of the text. */
void job_run_set_message(struct job_run *run, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void job_run_set_cursor(struct job_run *run, const char *cursor);

/* Ends the job after this step. */
void job_run_finish(struct job_run *run, const char *state);

/* The next step follows in a second, or after job_run_wake(). */
void job_run_pause(struct job_run *run);
void job_run_wake(struct job_run *run);
