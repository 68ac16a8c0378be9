/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/chat/cli_announce.h"

#include <stdio.h>

#include "presenced/admin/v1/admin.rpc.h"

static int cli_announce_send(struct cli_command *command)
{
    Admin__AnnounceRequest request = ADMIN__ANNOUNCE_REQUEST__INIT;
    request.text = UNCONST(command->args[0]);
    request.subject = UNCONST(command->subject ? command->subject : "");
    request.is_quiet = command->is_quiet;
    if (command->is_daily)
        request.kind = ADMIN__ANNOUNCE_REQUEST__KIND__DAY;
    else if (command->is_welcome)
        request.kind = ADMIN__ANNOUNCE_REQUEST__KIND__WELCOME;
    Admin__AnnounceResponse *answer = CLI_CALL(command, AnnouncementService_Send, &request);
    if (answer && !cli_command_print(command, answer))
        (void)printf(request.text[0] ? "announced\n" : "announcement removed\n");
    return command->exit_code;
}

static int cli_announce_list(struct cli_command *command)
{
    static const char *const headers[] = {"KIND", "SINCE", "SUBJECT", "TEXT"};
    static const char *const kinds[] = {"now", "daily", "welcome"};
    Admin__ListAnnouncementsRequest request = ADMIN__LIST_ANNOUNCEMENTS_REQUEST__INIT;
    Admin__ListAnnouncementsResponse *list =
        CLI_CALL(command, AnnouncementService_List, &request);
    if (!list || cli_command_print(command, list))
        return command->exit_code;
    struct cli_table *table = cli_output_table(headers, 4);
    for (size_t i = 0; i < list->n_announcements; i++) {
        const Admin__Announcement *a = list->announcements[i];
        char since[CLI_OUTPUT_CELL];
        const char *cells[] = {kinds[a->kind % 3], cli_output_time(since, a->since_us),
                               a->subject, a->text};
        cli_output_row(table, cells);
    }
    cli_output_print(table);
    return CLI_EXIT_OK;
}

static const struct cli_verb announce_verbs[] = {
    {"announce", "send", "TEXT [--subject TEXT] [--daily [--quiet] | --welcome]",
     "Announce to online users; with --daily, at later logins too.", CLI_OPTION_ANNOUNCE, 1, 1,
     .run = cli_announce_send},
    {"announce", "list", "", "Show the announcements sent at login.", 0, 0, 0,
     .run = cli_announce_list},
};

const struct cli_verb_table cli_announce_verbs = CLI_VERBS(announce_verbs);
