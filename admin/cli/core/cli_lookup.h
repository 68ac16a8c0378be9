/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the command for the words that a person has typed, also by their synonyms. */
#pragma once

#include "admin/cli/core/cli_command.h"

/* Takes the next word: sets *noun, which is NULL at first, or command->verb. If the word is
 * unknown, prints what may be meant and returns false. */
bool cli_lookup_word(struct cli_command *command, const char **noun, const char *word);
