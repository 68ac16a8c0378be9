/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/users/cli_contact_group.h"

#include "admin/cli/core/cli_pages.h"
#include "presenced/admin/v1/contact_group.rpc.h"

static const struct cli_flag cli_contact_group_list_flags[] = {
    {"search", "TEXT", "Only those whose name begins with it.", NULL},
    {"user", "USER", "Only those in this user's contact list.", NULL},
    {0},
};

static const struct cli_flag cli_contact_group_flags[] = {
    {"directory", "NAME",
     "The LDAP directory, if several have a group of that name; - for a team.", NULL},
    {0},
};

static const struct cli_flag cli_contact_group_add_flags[] = {
    {"open", .help = "Any user may add the group, and see its members' presence."},
    {0},
};

static char *group_flag(const struct cli_command *command, const char *name)
{
    const char *text = cli_command_flag(command, name);
    return UNCONST(text ? text : "");
}

static void group_rows(struct cli_table *table, const void *answer)
{
    const Admin__ListContactGroupsResponse *page = answer;
    for (size_t i = 0; i < page->n_groups; i++) {
        const Admin__ContactGroup *group = page->groups[i];
        char members[CLI_OUTPUT_CELL], added_by[CLI_OUTPUT_CELL];
        const char *cells[] = {group->name,
                               group->directory,
                               cli_output_number(members, group->members),
                               group->is_shared ? "yes" : "no",
                               group->is_open ? "all" : "members",
                               cli_output_number(added_by, group->added_by),
                               group->has_presence ? "always" : "on request"};
        cli_output_row(table, cells);
    }
}

static int cli_contact_group_list(struct cli_command *command)
{
    static const char *const headers[] = {"GROUP",   "DIRECTORY", ">MEMBERS", "SHARED",
                                          "OPEN TO", ">ADDED BY", "PRESENCE"};
    Admin__ListContactGroupsRequest request = ADMIN__LIST_CONTACT_GROUPS_REQUEST__INIT;
    request.search = group_flag(command, "search");
    request.user = group_flag(command, "user");
    return cli_pages_print(
        command,
        &(struct cli_pages){CLI_PAGES_METHOD(ContactGroupService_List, &request),
                            .name = "groups", .headers = headers,
                            .header_count = COUNT_OF(headers), .add_rows = group_rows});
}

static int cli_contact_group_add(struct cli_command *command)
{
    Admin__AddTeamContactGroupRequest request = ADMIN__ADD_TEAM_CONTACT_GROUP_REQUEST__INIT;
    request.team = UNCONST(command->args[0]);
    request.is_open = cli_command_flag(command, "open") != NULL;
    Admin__ContactGroup *group = CLI_CALL(command, ContactGroupService_AddTeam, &request);
    if (group && !cli_command_print(command, group))
        cli_output_line("the team %s is in the contact lists of its users", group->name);
    return command->exit_code;
}

static int group_assign(struct cli_command *command, bool is_removed)
{
    Admin__AssignContactGroupRequest request = ADMIN__ASSIGN_CONTACT_GROUP_REQUEST__INIT;
    request.name = UNCONST(command->args[0]);
    request.user = UNCONST(command->args[1]);
    request.directory = group_flag(command, "directory");
    request.is_removed = is_removed;
    Admin__ContactGroup *group = CLI_CALL(command, ContactGroupService_Assign, &request);
    if (group && !cli_command_print(command, group))
        cli_output_line("%s is %s the contact list of %s", group->name,
                        is_removed ? "no longer in" : "in", request.user);
    return command->exit_code;
}

static int cli_contact_group_assign(struct cli_command *command)
{
    return group_assign(command, false);
}

static int cli_contact_group_unassign(struct cli_command *command)
{
    return group_assign(command, true);
}

static int cli_contact_group_remove(struct cli_command *command)
{
    Admin__RemoveContactGroupRequest request = ADMIN__REMOVE_CONTACT_GROUP_REQUEST__INIT;
    request.name = UNCONST(command->args[0]);
    request.directory = group_flag(command, "directory");
    const int exit_code =
        cli_command_confirm(command, "remove from all contact lists the group", request.name);
    if (exit_code != 0)
        return exit_code;
    Admin__ContactGroup *group = CLI_CALL(command, ContactGroupService_Remove, &request);
    if (group && !cli_command_print(command, group))
        cli_output_line("contact group %s removed", group->name);
    return command->exit_code;
}

static const struct cli_verb contact_group_verbs[] = {
    {"contact-group", "list", "[--search TEXT] [--user USER]",
     "List the groups that can be in contact lists.", 0, 0, 0, .run = cli_contact_group_list,
     .flags = cli_contact_group_list_flags},
    {"contact-group", "add", "TEAM [--open]", "Put a team into the contact lists of its users.",
     0, 1, 1, .run = cli_contact_group_add, .flags = cli_contact_group_add_flags},
    {"contact-group", "assign", "GROUP USER [--directory NAME]",
     "Add a group to a user's contact list.", 0, 2, 2, .run = cli_contact_group_assign,
     .flags = cli_contact_group_flags},
    {"contact-group", "unassign", "GROUP USER [--directory NAME]",
     "Take an added group out of a user's contact list.", 0, 2, 2,
     .run = cli_contact_group_unassign, .flags = cli_contact_group_flags},
    {"contact-group", "remove", "GROUP [--directory NAME] [--yes]",
     "Remove a group from all contact lists.", CLI_OPTION_YES, 1, 1,
     .run = cli_contact_group_remove, .flags = cli_contact_group_flags},
};

const struct cli_verb_table cli_contact_group_verbs = CLI_VERBS(contact_group_verbs);
