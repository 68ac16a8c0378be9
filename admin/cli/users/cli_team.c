/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "admin/cli/cli_verbs.h"
#include "admin/cli/core/cli_pages.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/team.pb-c.h"

#define SERVICE "/presenced.admin.v1.TeamService/"

/* ---- Changes ---------------------------------------------------------------------------- */

/* "corporate: Sales, branch: Sales"; "-" for a local team. */
static const char *team_groups(const Admin__Team *team, struct strbuf *text)
{
    for (size_t i = 0; i < team->n_ldap_groups; i++)
        strbuf_printf(text, "%s%s: %s", i ? ", " : "", team->ldap_groups[i]->directory,
                      team->ldap_groups[i]->name);
    return text->size ? text->data : "-";
}

static int team_call(struct cli_command *command, const char *path,
                     const ProtobufCMessage *request)
{
    CLEANUP(strbuf_done) struct strbuf groups = {0};
    int exit_code = CLI_EXIT_OK;
    CLEANUP(cli_command_release)
    Admin__Team *team =
        cli_command_call(command, path, request, &admin__team__descriptor, &exit_code);
    if (team && team->warning[0])
        cli_output_error(NULL, "warning: %s", team->warning);
    if (!team || cli_command_print(command, team))
        return exit_code;
    (void)printf("%s: %u users, archive %s%s%s\n", team->team, team->users, team->archive,
                 team->role[0] ? ", role " : "", team->role);
    if (team->n_ldap_groups > 0)
        cli_output_line("linked LDAP groups: %s", team_groups(team, &groups));
    return exit_code;
}

static int team_change(struct cli_command *command, bool is_leaving)
{
    Admin__ChangeTeamRequest request = ADMIN__CHANGE_TEAM_REQUEST__INIT;
    char **users = UNCONST(&command->args[1]);

    request.team = UNCONST(command->args[0]);
    request.joining = request.leaving = users;
    *(is_leaving ? &request.n_leaving : &request.n_joining) = command->arg_count - 1;
    return team_call(command, SERVICE "Change", &request.base);
}

int cli_team_join(struct cli_command *command)
{
    return team_change(command, false);
}

int cli_team_leave(struct cli_command *command)
{
    return team_change(command, true);
}

int cli_team_link(struct cli_command *command)
{
    Admin__LinkTeamRequest request = ADMIN__LINK_TEAM_REQUEST__INIT;
    request.team = UNCONST(command->args[0]);
    request.other = UNCONST(command->args[1]);
    return team_call(command, SERVICE "Link", &request.base);
}

int cli_team_unlink(struct cli_command *command)
{
    Admin__UnlinkTeamRequest request = ADMIN__UNLINK_TEAM_REQUEST__INIT;
    request.team = UNCONST(command->args[0]);
    if (command->arg_count > 1)
        request.directory = UNCONST(command->args[1]);
    return team_call(command, SERVICE "Unlink", &request.base);
}

int cli_team_role(struct cli_command *command)
{
    Admin__SetTeamRoleRequest request = ADMIN__SET_TEAM_ROLE_REQUEST__INIT;
    request.team = UNCONST(command->args[0]);
    request.role = UNCONST(command->args[1]);
    return team_call(command, SERVICE "SetRole", &request.base);
}

/* ---- team list, team show --------------------------------------------------------------- */

const struct cli_flag cli_team_flags[] = {
    {"search", "TEXT", "Only those whose name contains it.", NULL},
    {0},
};

static char *team_search(const struct cli_command *command)
{
    const char *text = cli_command_flag(command, "search");
    return UNCONST(text ? text : "");
}

static void team_rows(struct cli_table *table, const void *answer)
{
    const Admin__ListTeamsResponse *page = answer;
    for (size_t i = 0; i < page->n_teams; i++) {
        const Admin__Team *team = page->teams[i];
        char users[CLI_OUTPUT_CELL], rooms[CLI_OUTPUT_CELL];
        CLEANUP(strbuf_done) struct strbuf groups = {0};
        const char *cells[] = {team->team,
                               cli_output_number(users, team->users),
                               team->archive,
                               cli_output_number(rooms, team->rooms),
                               team->role[0] ? team->role : "-",
                               team_groups(team, &groups)};
        cli_output_row(table, cells);
    }
}

int cli_team_list(struct cli_command *command)
{
    static const char *const headers[] = {"TEAM",   ">USERS", "ARCHIVE",
                                          ">ROOMS", "ROLE",   "LDAP GROUPS"};
    Admin__ListTeamsRequest request = ADMIN__LIST_TEAMS_REQUEST__INIT;
    request.search = team_search(command);
    return cli_pages_print(
        command, &(struct cli_pages){.path = SERVICE "List",
                                     .request = &request.base,
                                     .answer = &admin__list_teams_response__descriptor,
                                     .name = "teams",
                                     .headers = headers,
                                     .header_count = COUNT_OF(headers),
                                     .add_rows = team_rows});
}

static void team_user_rows(struct cli_table *table, const void *answer)
{
    const Admin__ListTeamUsersResponse *page = answer;
    for (size_t i = 0; i < page->n_users; i++)
        cli_output_row(table, (const char *[]){page->users[i]->user});
}

int cli_team_show(struct cli_command *command)
{
    static const char *const headers[] = {"USER"};
    Admin__ListTeamUsersRequest request = ADMIN__LIST_TEAM_USERS_REQUEST__INIT;
    request.search = team_search(command);
    request.team = UNCONST(command->args[0]);
    return cli_pages_print(
        command, &(struct cli_pages){.path = SERVICE "ListUsers",
                                     .request = &request.base,
                                     .answer = &admin__list_team_users_response__descriptor,
                                     .name = "users",
                                     .headers = headers,
                                     .header_count = 1,
                                     .add_rows = team_user_rows});
}

/* ---- team remove ------------------------------------------------------------------------ */

int cli_team_remove(struct cli_command *command)
{
    const char *name = command->args[0];
    const int refused =
        cli_command_confirm(command, "remove, also from its rooms, the team", name);
    if (refused != 0)
        return refused;
    Admin__RemoveTeamRequest request = ADMIN__REMOVE_TEAM_REQUEST__INIT;
    request.team = UNCONST(name);
    int exit_code = CLI_EXIT_OK;
    CLEANUP(cli_command_release)
    Admin__RemoveTeamResponse *answer =
        cli_command_call(command, SERVICE "Remove", &request.base,
                         &admin__remove_team_response__descriptor, &exit_code);
    if (answer && answer->warning[0])
        cli_output_error(NULL, "warning: %s", answer->warning);
    if (!answer || cli_command_print(command, answer))
        return exit_code;
    (void)printf("team %s removed\n", name);
    for (size_t i = 0; i < answer->n_rooms; i++)
        cli_output_line("room %s remains, but the team no longer makes its users members",
                        answer->rooms[i]);
    return exit_code;
}
