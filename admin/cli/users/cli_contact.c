/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/users/cli_contact.h"

#include "presenced/admin/v1/admin.rpc.h"

/* Prints "USER between CONTACT end" on success. */
static int contact_change(struct cli_command *command, const struct rpc_signature *method,
                          const ProtobufCMessage *request, const char *between, const char *end)
{
    Admin__LinkRosterResponse *answer =
        CLI_CALL_AS(Admin__LinkRosterResponse, command, method, request);
    if (answer && !cli_command_print(command, answer))
        cli_output_line("%s %s %s %s", answer->user, between, answer->contact, end);
    return command->exit_code;
}

int cli_contact_add(struct cli_command *command)
{
    Admin__LinkRosterRequest request = ADMIN__LINK_ROSTER_REQUEST__INIT;
    char *groups[CLI_GIVEN_MAX];
    request.user = UNCONST(command->args[0]);
    request.contact = UNCONST(command->args[1]);
    request.groups = groups;
    for (size_t i = 0; i < command->given_count; i++)
        groups[request.n_groups++] = UNCONST(command->given[i].value);
    return contact_change(command, CLI_REQUEST(RosterService_Link, &request), "and",
                          "are contacts of each other");
}

static int cli_contact_move(struct cli_command *command)
{
    Admin__MoveContactRequest request = ADMIN__MOVE_CONTACT_REQUEST__INIT;
    request.user = UNCONST(command->args[0]);
    request.contact = UNCONST(command->args[1]);
    request.groups = UNCONST(command->args + 2);
    request.n_groups = command->arg_count - 2;
    return contact_change(command, CLI_REQUEST(RosterService_MoveContact, &request), "has",
                          request.n_groups ? "in the given groups" : "in no personal group");
}

static int cli_contact_remove(struct cli_command *command)
{
    Admin__RemoveContactRequest request = ADMIN__REMOVE_CONTACT_REQUEST__INIT;
    request.user = UNCONST(command->args[0]);
    request.contact = UNCONST(command->args[1]);
    return contact_change(command, CLI_REQUEST(RosterService_RemoveContact, &request),
                          "no longer has", "as a contact");
}

static const struct cli_flag contact_add_flags[] = {
    {"group", "NAME", "Its group in the list of USER. May be repeated.", NULL},
    {0},
};

static const struct cli_verb contact_verbs[] = {
    {"contact", "add", "USER CONTACT [--group NAME]", "Make two users contacts of each other.",
     0, 2, 2, .run = cli_contact_add, .flags = contact_add_flags},
    {"contact", "move", "USER CONTACT [GROUP...]", "Set the groups of a user's contact.", 0, 2,
     CLI_ARGS_MAX, .run = cli_contact_move},
    {"contact", "remove", "USER CONTACT",
     "Remove a user's contact, and end both subscriptions.", 0, 2, 2,
     .run = cli_contact_remove},
};

const struct cli_verb_table cli_contact_verbs = CLI_VERBS(contact_verbs);
