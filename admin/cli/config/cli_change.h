/* SPDX-License-Identifier: Apache-2.0 */
/* Applies one setting, group or object of a configuration file to a cluster, or only reports
 * the difference. */
#pragma once

#include "admin/cli/config/cli_config.h"
#include "admin/cli/config/cli_loss.h"

struct cli_change {
    struct cli_command *command; /* connected to the cluster */
    struct arena *arena;
    const char *folder; /* the file's folder, with its slash; base of relative references */
    bool is_dry, is_quiet;
    bool is_empty;          /* only in a dry run: the cluster is not initialised */
    bool sets_secrets;      /* also set the secrets of existing objects */
    json_t *lines;          /* with -o json or yaml: collects what is not printed */
    size_t count;           /* changes so far */
    struct cli_loss loss;   /* of a dry run */
    struct cli_reply reply; /* after a failure */
};

/* Each returns false on failure. */
bool cli_change_item(struct cli_change *c, struct config_file_item *item);
/* item: as cli_config_read_settings() and the like return it. */
bool cli_change_remove(struct cli_change *c, const struct config_file_item *item);

/* Prints a line and counts a change. */
void cli_change_report(struct cli_change *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* "setting", "group" or the noun. */
const char *cli_change_noun(const struct config_file_item *item);

/* Appends a file, or with "-" standard input. Returns 0 or an errno value. */
int cli_change_read_file(const char *path, size_t size_max, struct strbuf *out);

/* Resolves a relative path against the folder. NULL stays NULL. */
const char *cli_change_path(const struct cli_change *c, const char *path);
