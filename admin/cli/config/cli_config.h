/* SPDX-License-Identifier: Apache-2.0 */
/* Code shared by presencectl config export, diff and apply. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "proto/config/config_file.h"

extern const struct cli_verb_table cli_config_verbs;

/* Calls a method of presenced.admin.v1 and returns its response in the arena. On failure it
 * returns NULL and the reply holds the error. The caller always releases the reply. */
void *cli_config_call(struct cli_command *command, const struct rpc_signature *method,
                      const ProtobufCMessage *request, struct arena *arena,
                      struct cli_reply *ret_reply);
#define CLI_CONFIG_CALL(command, method, request, arena, ret_reply)                            \
    ((method##__RESPONSE *)cli_config_call(command, CLI_REQUEST(method, request), arena,       \
                                           ret_reply))

/* Prints a failed reply, after `context`, and returns the exit code. */
int cli_config_fail(const char *context, const struct cli_reply *reply);

/* Each reads part of the connected cluster's configuration, in the form that `config export`
 * writes, and returns an exit code. The returned sections have no `next`. */
int cli_config_read_settings(struct cli_command *command, struct arena *arena,
                             struct config_file_section *ret_section);
int cli_config_read_groups(struct cli_command *command, struct arena *arena,
                           struct config_file_section *ret_section);
int cli_config_read_kind(struct cli_command *command, const struct object_kind *kind,
                         struct arena *arena, struct config_file_section *ret_section);

/* A 0.6.0 node gives a renamed setting's former name in `name`. */
static inline char *cli_config_setting_name(const Admin__Setting *setting)
{
    return setting->current_name;
}

/* Whether a setting's value is the mask of a secret. */
bool cli_config_is_masked(const Admin__Setting *setting);

/* Whether the object cannot do without this secret, as far as its other fields tell. */
bool cli_config_needs_secret(const struct object_field *secret, const void *object);

/* Whether the kind's objects are configuration, which is exported and pruned. End users and
 * jobs are data. */
bool cli_config_is_exported(const struct object_kind *kind);
