/* SPDX-License-Identifier: Apache-2.0 */
/* The command-line options for the fields of a kind of configuration object.
 *
 * A field is set with --field VALUE; a list by repeating the option, and emptied with ''. A
 * secret never appears on the command line: --field-file FILE or --field-stdin. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "proto/rpc/object/object_kind.h"

/* For cli_verb.flags, in the arena. */
const struct cli_flag *cli_object_options(const struct object_kind *kind, bool is_new,
                                          struct arena *arena);

/* An object with the values of the options that were given, and the names of those fields. */
struct cli_object_input {
    void *object;
    char **fields;
    size_t field_count;
};

/* For a new object, prompts on the terminal for a required secret that was not given. Ignores
 * the verb's options that set no field. Returns 0, or an exit code after printing the error. */
int cli_object_options_read(const struct cli_command *command, const struct object_kind *kind,
                            bool is_new, struct arena *arena,
                            struct cli_object_input *ret_input);

/* The option of a field, without "--"; in the arena. */
const char *cli_object_options_name(const struct object_field *field, struct arena *arena);
