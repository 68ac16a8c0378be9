/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/config/cli_recommend.h"

#include <stdio.h>
#include <string.h>

#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/setup_values.h"

static bool recommend_prints_text(const struct cli_command *command)
{
    return command->format != CLI_JSON && command->format != CLI_YAML;
}

/* Returns an exit code. */
static int recommend_set(struct cli_command *command, const struct setup_value *row)
{
    Admin__SetSettingRequest request = ADMIN__SET_SETTING_REQUEST__INIT;
    int exit_code = CLI_EXIT_OK;

    request.name = UNCONST(row->setting);
    request.value = UNCONST(row->value);
    CLEANUP(cli_command_release)
    Admin__Setting *setting = CLI_CALL(command, SettingService_Set, &request, &exit_code);
    return setting ? CLI_EXIT_OK : exit_code;
}

static bool recommend_is_listed(const json_t *changes, const char *setting)
{
    for (size_t i = 0; i < json_array_size(changes); i++)
        if (strcmp(json_string_value(json_object_get(json_array_get(changes, i), "name")),
                   setting) == 0)
            return true;
    return false;
}

/* If the setting has a weaker value, changes it and adds it to changes. Returns an exit code.
 */
static int recommend_apply(struct cli_command *command, const struct setup_value *row,
                           json_t *changes)
{
    const bool is_dry_run = cli_command_flag(command, "dry-run") != NULL;
    Admin__GetSettingRequest request = ADMIN__GET_SETTING_REQUEST__INIT;
    int exit_code = CLI_EXIT_OK;

    if (recommend_is_listed(changes, row->setting)) /* it is both recommended and secure */
        return CLI_EXIT_OK;
    request.name = UNCONST(row->setting);
    CLEANUP(cli_command_release)
    Admin__Setting *former = CLI_CALL(command, SettingService_Get, &request, &exit_code);
    if (!former || setup_values_is_met(row, former->value))
        return exit_code;
    if (!is_dry_run)
        exit_code = recommend_set(command, row);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    (void)json_array_append_new(changes, json_pack("{ssssss}", "name", row->setting, "from",
                                                   former->value, "to", row->value));
    if (recommend_prints_text(command))
        cli_output_line("%s %s from %s to %s", row->setting,
                        is_dry_run ? "would change" : "changed", former->value, row->value);
    return CLI_EXIT_OK;
}

static int recommend_run(struct cli_command *command)
{
    const bool is_secure = cli_command_flag(command, "secure") != NULL;
    json_t *changes = json_array();
    int exit_code = CLI_EXIT_OK;

    for (size_t n = 0; exit_code == CLI_EXIT_OK && setup_values_recommended(n); n++)
        exit_code = recommend_apply(command, setup_values_recommended(n), changes);
    for (size_t n = 0; is_secure && exit_code == CLI_EXIT_OK && setup_values_secure(n); n++)
        exit_code = recommend_apply(command, setup_values_secure(n), changes);
    if (exit_code == CLI_EXIT_OK && !recommend_prints_text(command))
        cli_output_json(json_pack("{sO}", "changes", changes), command->format);
    else if (exit_code == CLI_EXIT_OK && json_array_size(changes) == 0)
        (void)printf("the cluster has the recommended %svalues\n",
                     is_secure ? "and the secure " : "");
    json_decref(changes);
    return exit_code;
}

static const struct cli_flag recommend_flags[] = {
    {"secure", NULL, "Also apply the settings of setup --secure.", NULL},
    {"dry-run", NULL, "List the differences; change nothing.", NULL},
    {0},
};

static const struct cli_verb recommend_verb_rows[] = {
    {"setting", "recommend", "[--secure] [--dry-run]",
     "Apply the values of setup --recommended.", 0, 0, 0, .run = recommend_run,
     .flags = recommend_flags},
};

const struct cli_verb_table cli_recommend_verbs = CLI_VERBS(recommend_verb_rows);
