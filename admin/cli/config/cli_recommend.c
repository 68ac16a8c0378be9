/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/config/cli_recommend.h"

#include <stdio.h>
#include <string.h>

#include "presenced/admin/v1/admin.rpc.h"
#include "proto/config/setting_history.h"
#include "proto/rpc/check_family.h"

static bool recommend_prints_text(const struct cli_command *command)
{
    return command->format != CLI_JSON && command->format != CLI_YAML;
}

/* Returns an exit code. */
static int recommend_set(struct cli_command *command, const struct setting_history *row,
                         const char *value, bool *ret_is_weaker)
{
    Admin__SetSettingRequest request = ADMIN__SET_SETTING_REQUEST__INIT;

    request.name = UNCONST(row->name);
    request.value = UNCONST(value);
    Admin__Setting *setting = CLI_CALL(command, SettingService_Set, &request);
    *ret_is_weaker = setting && setting_history_is_weaker(row, setting->value);
    return setting ? CLI_EXIT_OK : command->exit_code;
}

/* If the setting has a weaker value, changes it and adds it to changes. Returns an exit code.
 */
static int recommend_apply(struct cli_command *command, const struct setting_history *row,
                           json_t *changes)
{
    const bool is_dry_run = cli_command_flag(command, "dry-run") != NULL;
    Admin__GetSettingRequest request = ADMIN__GET_SETTING_REQUEST__INIT;
    int exit_code = CLI_EXIT_OK;

    request.name = UNCONST(row->name);
    Admin__Setting *former = CLI_CALL(command, SettingService_Get, &request);
    if (!former || !setting_history_is_weaker(row, former->value))
        return command->exit_code;
    bool is_weaker = false;
    if (!is_dry_run)
        exit_code = recommend_set(command, row, "", &is_weaker);
    if (is_weaker) /* until an upgrade is finished, the default is the former one */
        exit_code = recommend_set(command, row, row->present, &is_weaker);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    (void)json_array_append_new(changes, json_pack("{ssssss}", "name", row->name, "from",
                                                   former->value, "to", row->present));
    if (recommend_prints_text(command))
        cli_output_line("%s %s from %s to %s", row->name,
                        is_dry_run ? "would change" : "changed", former->value, row->present);
    return CLI_EXIT_OK;
}

static int recommend_run(struct cli_command *command)
{
    const bool is_secure = cli_command_flag(command, "secure") != NULL;
    json_t *changes = json_array();
    int exit_code = CLI_EXIT_OK;

    for (size_t n = 0; exit_code == CLI_EXIT_OK && setting_history_at(n); n++) {
        const struct setting_history *row = setting_history_at(n);
        if (is_secure ? row->finding != NULL
                      : setting_history_is_of(row, CHECK_FAMILY_RECOMMENDED))
            exit_code = recommend_apply(command, row, changes);
    }
    if (exit_code == CLI_EXIT_OK && !recommend_prints_text(command))
        cli_output_json(json_pack("{sO}", "changes", changes), command->format);
    else if (exit_code == CLI_EXIT_OK && json_array_size(changes) == 0)
        (void)printf("the cluster has the recommended %svalues\n",
                     is_secure ? "and the secure " : "");
    json_decref(changes);
    return exit_code;
}

static const struct cli_flag recommend_flags[] = {
    {"secure", NULL, "Also reset what check passwords and check security note.", NULL},
    {"dry-run", NULL, "List the differences; change nothing.", NULL},
    {0},
};

static const struct cli_verb recommend_verb_rows[] = {
    {"setting", "recommend", "[--secure] [--dry-run]",
     "Reset what check recommended notes to the defaults.", 0, 0, 0, .run = recommend_run,
     .flags = recommend_flags},
};

const struct cli_verb_table cli_recommend_verbs = CLI_VERBS(recommend_verb_rows);
