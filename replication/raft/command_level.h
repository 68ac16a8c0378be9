/* SPDX-License-Identifier: Apache-2.0 */
/* The level of a command: the lowest COMMAND_LEVEL of a program that applies it correctly.
 *
 * A program ignores fields that it does not know, so an entry carries its level, and no node
 * applies it until every node has that level (applier.c). Each field added after level 0 needs
 * a row in the table of command_level.c; test_command_level.c fails on a field that lacks one.
 * Pure; threads: any. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "presenced/store/v1/store.pb-c.h"

/* A command of this kind that sets this field needs at least this level. */
/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): only in a small constant table */
struct command_level_rule {
    Store__Command__BodyCase body;
    const ProtobufCMessageDescriptor *message;
    const char *field;
    uint8_t level;
};

struct command_level_table {
    const struct command_level_rule *rules;
    size_t count;
};

extern const struct command_level_table command_level_rules;

uint8_t command_level_by(const struct command_level_table *table,
                         const Store__Command *command);

static inline uint8_t command_level(const Store__Command *command)
{
    return command_level_by(&command_level_rules, command);
}
