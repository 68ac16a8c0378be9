/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the command for the words that a person has typed, also by their synonyms. */
#pragma once

#include "admin/cli/core/cli_command.h"

/* Takes the next word: sets *noun, which is NULL at first, or command->verb. If the word is
 * unknown, prints what may be meant and returns false. */
bool cli_lookup_word(struct cli_command *command, const char **noun, const char *word);

/* Prints a hint for an option that the verb lacks. */
void cli_lookup_suggest_option(const struct cli_verb *verb, struct span option);

/* Call after a command has succeeded. If its optional argument was a filter that matched
 * nothing, this says so. Returns the exit code: a usage error if that argument looks like a
 * guessed subcommand, as in `audit log`. */
int cli_lookup_check_filter(const struct cli_command *command);
