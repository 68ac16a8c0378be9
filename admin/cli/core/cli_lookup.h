/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the command for the words that a person has typed, also by their synonyms. */
#pragma once

#include "admin/cli/core/cli_command.h"

/* Takes the next word: sets *noun, which is NULL at first, or command->verb. If the word is
 * unknown, prints what may be meant and returns false. */
bool cli_lookup_word(struct cli_command *command, const char **noun, const char *word);

/* Prints a hint for an option that the verb lacks. */
void cli_lookup_suggest_option(const struct cli_verb *verb, struct span option);

/* Call after a command has succeeded. Says on standard error if its optional argument matched
 * nothing, or looks like a guessed subcommand, as in `audit log`. A script may search for such
 * a word, so the exit code stays 0. */
void cli_lookup_explain_filter(const struct cli_command *command);
