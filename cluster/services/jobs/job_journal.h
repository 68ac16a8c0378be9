/* SPDX-License-Identifier: Apache-2.0 */
/* The journal of a bulk job: what is needed to undo its changes (JobChange in job.proto). The
 * entries of a step are one JobChunk, in the log entry that makes or precedes the changes. Only
 * a digest of each new value is kept, because an undo only asks whether it is still there.
 *
 * One thread at a time. */
#pragma once

#include "cluster/services/object/object_edit.h"
#include "presenced/admin/v1/job.pb-c.h"

#define JOB_JOURNAL_KIND(name) ADMIN__JOB_CHANGE__KIND__##name

/* With a full batch, this fits into a command. */
enum { JOB_JOURNAL_SIZE_FULL = 256 * 1024 };

/* The entries of one step. Zeroed is empty. */
struct job_journal {
    Admin__JobChange **changes;
    size_t count, capacity;
    size_t size; /* packed bytes of all entries but the last */
};

/* Packed bytes. What an entry gains after the next one was added is not counted. */
size_t job_journal_size(const struct job_journal *journal);

/* Appends an entry, which lives in the arena and has a copy of the name. */
Admin__JobChange *job_journal_add(struct job_journal *journal, Admin__JobChange__Kind kind,
                                  const char *name, struct arena *arena);

/* Appends the entry for an edit that is staged. */
void job_journal_add_edit(struct job_journal *journal, const struct object_edit *edit);

/* Gives an object the former values of an UPDATED entry, in the fields that still have the
 * job's values. Lists the fields that have a third value. Returns false if the entry is
 * damaged. */
bool job_journal_revert(const Admin__JobChange *change, void *object, struct arena *arena,
                        struct strbuf *ret_kept);
