/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl job ..., and progress reporting for the verbs that submit a job. All return an
 * exit code. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "presenced/admin/v1/job.pb-c.h"

#define CLI_JOB_NO_WAIT {"no-wait", NULL, "Print the job ID and return at once.", NULL}

int cli_job_list(struct cli_command *command);
int cli_job_show(struct cli_command *command);
int cli_job_wait(struct cli_command *command);
int cli_job_cancel(struct cli_command *command);
int cli_job_undo(struct cli_command *command);

/* Returns the job once it has ended; or NULL, and sets command->exit_code. A terminal shows
 * its progress. The id must not point into an answer of JobService_Get. */
Admin__Job *cli_job_await(struct cli_command *command, const char *id);

/* Calls `each` for the lines of a job's report. */
typedef void (*cli_job_line_fn)(const Admin__Job *job, const Admin__JobReportLine *line,
                                void *arg);
int cli_job_read_report(struct cli_command *command, const Admin__Job *job,
                        cli_job_line_fn each, void *arg);

/* Waits for a job unless --no-wait was given, and prints its result and report. The exit code
 * is 0 if it succeeded and no line failed. */
int cli_job_follow(struct cli_command *command, const Admin__Job *job);

/* Calls a method that returns a job, then waits for the job as above. */
int cli_job_submit(struct cli_command *command, const struct rpc_signature *method,
                   const ProtobufCMessage *request);

/* The same for a method that cancels the job named by the command's first argument. */
int cli_job_cancel_by(struct cli_command *command, const struct rpc_signature *method);

/* Appends the counts that are not zero: "2 created, 1 failed". */
void cli_job_counts(const Admin__Job *job, struct strbuf *out);
