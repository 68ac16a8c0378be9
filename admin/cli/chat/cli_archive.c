/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/chat/cli_archive.h"

#include <stdio.h>
#include <stdlib.h>

#include "admin/cli/core/cli_grace.h"
#include "admin/cli/core/cli_retention.h"
#include "admin/cli/users/cli_xep0227.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "presenced/admin/v1/admin.rpc.h"

static int cli_archive_keep(struct cli_command *command)
{
    Admin__KeepArchiveRequest request = ADMIN__KEEP_ARCHIVE_REQUEST__INIT;
    char *users[CLI_ARGS_MAX], *teams[CLI_ARGS_MAX];
    bool has_room = false;
    request.policy = UNCONST(command->args[0]);
    request.users = users;
    request.teams = teams;
    for (size_t i = 1; i < command->arg_count; i++) {
        char *whose = UNCONST(command->args[i]);
        has_room = has_room || strstr(whose, "@conference.");
        if (whose[0] == '@')
            teams[request.n_teams++] = whose + 1;
        else
            users[request.n_users++] = whose;
    }
    CLEANUP(strbuf_done) struct strbuf loss = {0};
    cli_retention_policy_size(command, &request, &loss);
    const int exit_code = loss.size ? cli_command_ask(command, loss.data) : CLI_EXIT_OK;
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    Admin__KeepArchiveResponse *answer = CLI_CALL(command, ArchiveService_Keep, &request);
    if (answer && answer->warning[0])
        cli_output_error(NULL, "warning: %s", answer->warning);
    if (answer && !cli_command_print(command, answer))
        (void)printf("archives of %zu %s and %zu teams: %s\n", request.n_users,
                     has_room ? "users or rooms" : "users", request.n_teams, request.policy);
    return command->exit_code;
}

static int cli_archive_purge(struct cli_command *command)
{
    Admin__PurgeArchiveRequest request = ADMIN__PURGE_ARCHIVE_REQUEST__INIT;
    request.user = UNCONST(command->args[0]);
    request.erase = cli_command_flag(command, "erase") != NULL;
    if (command->before) {
        char *end = NULL;
        const unsigned long days = strtoul(command->before, &end, 10);
        if (days == 0 || days > 36500 || (*end != '\0' && strcmp(end, "d") != 0)) {
            cli_output_error(NULL, "--before takes a number of days");
            return CLI_EXIT_USAGE;
        }
        request.before_us = monoclock_wall_us() - days * UTC_TIME_DAY_US;
    }
    const int refused = cli_command_confirm(command, "purge the archive of", command->args[0]);
    if (refused != 0)
        return refused;
    Admin__PurgeArchiveResponse *answer = CLI_CALL(command, ArchiveService_Purge, &request);
    if (!answer || cli_command_print(command, answer))
        return command->exit_code;
    (void)printf("archive of %s purged\n", request.user);
    cli_grace_print(answer->grace_days, "archive", request.user);
    return command->exit_code;
}

static const struct cli_flag archive_purge_flags[] = {
    {"erase", .help = "Erase the messages now, without the grace period."},
    {0},
};

static const struct cli_verb archive_verbs[] = {
    {"archive", "keep", "standard|off|DAYS|forever|hold USER|@TEAM|ROOM-ADDRESS...",
     "Set the archive retention of users, teams and rooms.", CLI_OPTION_YES, 2, CLI_ARGS_MAX,
     .run = cli_archive_keep},
    {"archive", "export", "FILE USER|ROOM-ADDRESS...",
     "Export archives (XEP-0227); FILE - is standard output.", 0, 2, CLI_ARGS_MAX,
     .run = cli_xep0227_archive},
    {"archive", "purge", "USER|ROOM-ADDRESS [--before DAYS] [--erase] [--yes]",
     "Remove messages from an archive.", CLI_OPTION_BEFORE | CLI_OPTION_YES, 1, 1,
     .run = cli_archive_purge, .flags = archive_purge_flags},
};

const struct cli_verb_table cli_archive_verbs = CLI_VERBS(archive_verbs);
