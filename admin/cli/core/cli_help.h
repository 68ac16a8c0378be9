/* SPDX-License-Identifier: Apache-2.0 */
/* The help texts of presencectl. */
#pragma once

#include <stdio.h>

#include "admin/cli/core/cli_command.h"

/* A line for each noun, by topic. */
void cli_help_print_topics(void);

/* Every verb of a noun, or with NULL of all nouns, and the general options. */
void cli_help_print_verbs(const struct cli_verb_table *table, const char *noun, FILE *file);

/* A verb's usage line; and its whole help. */
void cli_help_print_usage(const struct cli_verb *verb, FILE *file);
void cli_help_print_verb(const struct cli_verb *verb);
