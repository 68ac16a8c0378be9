/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that every kind of configuration object has: add, show, list, update and remove;
 * some have test. Their options, help and tables come from the kind's fields
 * (proto/rpc/object/object_kind.h).
 */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "proto/rpc/object/object_kind.h"

enum { CLI_OBJECT_VERBS_MAX = 6 };

/* Writes the verbs of a kind with an API; returns how many. Their texts are in the arena. */
size_t cli_object_verbs(const struct object_kind *kind, struct arena *arena,
                        struct cli_verb *ret_verbs);

/* Prints one object in the selected format; as a table, one field per line. */
void cli_object_print(const struct cli_command *command, const struct object_kind *kind,
                      const void *object);

/* The generated verbs, for other verbs whose data is a kind. They return an exit code. */
int cli_object_add(struct cli_command *command);
int cli_object_update(struct cli_command *command);
int cli_object_show(struct cli_command *command);
int cli_object_list(struct cli_command *command);
