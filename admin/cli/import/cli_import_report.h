/* SPDX-License-Identifier: Apache-2.0 */
/* The options and the report of `presencectl user import`, for both file formats. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "base/util/hashmap.h"
#include "presenced/admin/v1/admin.pb-c.h"

struct cli_import_report {
    struct cli_command *command;
    bool is_dry_run, is_merge;
    const char *file; /* the file being read */
    size_t created, existing, refused;
    size_t items, skipped, deleted; /* XEP-0227 only */
    bool has_conflicts;             /* an existing user was refused */
    struct hashmap planned;         /* the IM addresses that a dry run would have created */
    json_t *refusals;               /* with -o json or yaml */
    json_t *warnings;               /* text -> {"warning", "count", "example"} */
    int exit_code;                  /* not 0: the import has stopped */
};

/* Call cli_import_report_end() afterwards. */
void cli_import_report_begin(struct cli_import_report *r, struct cli_command *command);

/* Calls UserService.Import. NULL after an error, which stops the import. */
Admin__ImportUsersResponse *cli_import_report_create(struct cli_import_report *r,
                                                     Admin__ImportRow **rows, size_t count,
                                                     bool has_more);

/* Records that the node has accepted a new user. Returns whether this is a dry run that would
 * already have created that user, which the node cannot know. */
bool cli_import_report_is_repeated(struct cli_import_report *r, const char *user);

/* user may be empty. */
void cli_import_report_refuse(struct cli_import_report *r, size_t line, const char *user,
                              const char *code, const char *reason);
/* Equal warnings are counted, and printed once at the end. */
void cli_import_report_warn(struct cli_import_report *r, const char *user, const char *text);
/* Stops the import because of r->file. line 0: the file as a whole. */
void cli_import_report_fail(struct cli_import_report *r, size_t line, const char *reason);

/* Prints the summary, frees the report and returns the exit code. */
int cli_import_report_end(struct cli_import_report *r, bool has_items);
