/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/users/cli_user.h"

#include <stdio.h>
#include <string.h>

#include "admin/cli/core/cli_command.h"
#include "admin/cli/core/cli_grace.h"
#include "admin/cli/core/cli_object.h"
#include "admin/cli/core/cli_object_options.h"
#include "admin/cli/core/cli_pages.h"
#include "admin/cli/import/cli_import.h"
#include "admin/cli/users/cli_contact.h"
#include "admin/cli/users/cli_person.h"
#include "admin/cli/users/cli_xep0227.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "presenced/admin/v1/directory.rpc.h"
#include "proto/rpc/object/kinds_directory.h"

enum { PAGE_SIZE = 1000 };

/* ---- add, update, passwd -------------------------------------------------------------------
 */

static int user_change(struct cli_command *command, const struct rpc_signature *method,
                       bool is_new)
{
    char password[CLI_PASSWORD_SIZE] = "";
    const int exit_code = cli_command_password(command, command->args[0], password);
    if (exit_code != 0) {
        explicit_bzero(password, sizeof(password));
        return exit_code;
    }
    Admin__CreateUserRequest create = ADMIN__CREATE_USER_REQUEST__INIT;
    Admin__SetPasswordRequest set = ADMIN__SET_PASSWORD_REQUEST__INIT;
    create.user = set.user = UNCONST(command->args[0]);
    create.password = set.password = password;
    Admin__User *user =
        CLI_CALL_AS(Admin__User, command, method, is_new ? &create.base : &set.base);
    explicit_bzero(password, sizeof(password));
    if (!user || cli_command_print(command, user))
        return command->exit_code;
    (void)printf(is_new ? "user %s added\n" : "password of %s changed\n", user->user);
    return CLI_EXIT_OK;
}

static const struct cli_flag *cli_user_add_flags(struct arena *arena)
{
    const struct cli_flag *fields = cli_object_options(&kinds_directory_user, true, arena);
    size_t count = 0;

    while (fields[count].name)
        count++;
    struct cli_flag *flags = arena_zeroed(arena, (count + 2) * sizeof(*flags));
    flags[0] = (struct cli_flag){
        "entry", .help = "USER is only the user ID, even with an @. Asks for no password."};
    memcpy(flags + 1, fields, count * sizeof(*flags));
    return flags;
}

static const struct cli_flag *cli_object_update_flags(struct arena *arena)
{
    return cli_object_options(&kinds_directory_user, false, arena);
}

/* With a password alone it creates an account; any other option also makes a directory entry.
 */
static int cli_user_add(struct cli_command *command)
{
    const bool has_password = cli_command_flag(command, "password-stdin") != NULL;
    const struct cli_flag *address = command->verb->flags;

    if (command->given_count == (has_password ? 1 : 0)) {
        command->is_password_stdin |= has_password;
        return user_change(command, RPC_SIGNATURE(UserService_Create), true);
    }
    while (strcmp(address->name, "address") != 0)
        address++;
    if (strchr(command->args[0], '@') && !cli_command_flag(command, "entry") &&
        !cli_command_flag(command, "address") && command->given_count < CLI_GIVEN_MAX)
        command->given[command->given_count++] = (struct cli_given){address, command->args[0]};
    const int exit_code = cli_object_add(command);
    if (exit_code == CLI_EXIT_OK && !has_password &&
        !cli_command_flag(command, "password-file") && command->format == CLI_TABLE)
        cli_output_line("without a password the user can log in only by token or single "
                        "sign-on; see presencectl user passwd");
    return exit_code;
}

static int cli_user_passwd(struct cli_command *command)
{
    return user_change(command, RPC_SIGNATURE(UserService_SetPassword), false);
}

/* ---- list, remove --------------------------------------------------------------------- */

static const struct cli_flag cli_user_view_flags[] = {
    {"entry", .help = "The directory entry instead of the account's state."},
    {0},
};

static const struct cli_flag cli_user_list_flags[] = {
    {"entry", .help = "The directory entries instead of the accounts' state."},
    {"state", "STATE",
     "active, blocked, disabled, ldap-missing, ldap-expired, not-home-cluster, im-disabled, "
     "no-password, scim-disabled, scim-deleted, sso-only or telephony-only.",
     NULL},
    {"role", "ROLE", "Only users with this role; also any and none.", NULL},
    {"sort", "ORDER", "address (the default), name or last-seen.", NULL},
    {"descending", .help = "Reverse the order."},
    {0},
};

static const char *user_source(const Admin__User *user)
{
    if (user->ldap_directory[0])
        return user->ldap_directory;
    return user->scim_source[0] ? user->scim_source : "local";
}

static void user_rows(struct cli_table *table, const void *answer)
{
    const Admin__ListUsersResponse *page = answer;
    for (size_t i = 0; i < page->n_users; i++) {
        const Admin__User *user = page->users[i];
        char buffers[4][CLI_OUTPUT_CELL];
        const char *cells[] = {
            user->user,
            user->state[0]      ? user->state
            : user->is_disabled ? "disabled"
                                : "active",
            cli_output_number(buffers[0], user->contacts),
            cli_output_number(buffers[1], user->waiting_messages),
            cli_output_time(buffers[2], user->created_us),
            user->name,
            user->mail,
            user->number,
            user->department,
            user->role,
            user_source(user),
            user->sessions       ? "now"
            : user->last_seen_us ? cli_output_time(buffers[3], user->last_seen_us)
                                 : "never",
        };
        cli_output_row(table, cells);
    }
}

static int cli_user_list(struct cli_command *command)
{
    static const char *const headers[] = {"USER",       "STATE", ">CONTACTS", ">WAITING",
                                          "CREATED",    "NAME",  "MAIL",      "NUMBER",
                                          "DEPARTMENT", "ROLE",  "SOURCE",    "LAST SEEN"};
    Admin__ListUsersRequest request = ADMIN__LIST_USERS_REQUEST__INIT;

    if (cli_command_flag(command, "entry") && command->given_count > 1) {
        cli_output_error(NULL, "--entry takes a search text, but no other option");
        return CLI_EXIT_USAGE;
    }
    if (cli_command_flag(command, "entry"))
        return cli_object_list(command);
    request.page_size = PAGE_SIZE;
    request.search = UNCONST(command->arg_count ? command->args[0] : "");
    request.state = cli_command_text(command, "state");
    request.role = cli_command_text(command, "role");
    request.sort = cli_command_text(command, "sort");
    request.descending = cli_command_flag(command, "descending") != NULL;
    return cli_pages_print(
        command, &(struct cli_pages){CLI_PAGES_METHOD(UserService_List, &request),
                                     .name = "users", .headers = headers,
                                     .header_count = command->format == CLI_WIDE ? 12 : 6,
                                     .add_rows = user_rows});
}

static const struct cli_flag cli_user_rename_flags[] = {
    {"user-id", "ID", "The new user ID. Default: it changes if it was the address.", NULL},
    {0},
};

static int cli_user_rename(struct cli_command *command)
{
    Admin__EndUser user = ADMIN__END_USER__INIT;
    Admin__EndUserRequest request = ADMIN__END_USER_REQUEST__INIT;
    const char *id = cli_command_flag(command, "user-id");
    char *fields[] = {UNCONST("address"), UNCONST("name")};

    user.address = UNCONST(command->args[1]);
    user.name = id ? UNCONST(id) : user.name;
    request.name = UNCONST(command->args[0]);
    request.object = &user;
    request.fields = fields;
    request.n_fields = id ? 2 : 1;
    Admin__EndUser *answer = CLI_CALL(command, EndUserService_Update, &request);
    if (!answer || cli_command_print(command, answer))
        return command->exit_code;
    if (answer->notice[0])
        (void)printf("%s\n", answer->notice);
    else
        (void)printf("the address is %s already\n", answer->address);
    return CLI_EXIT_OK;
}

static const struct cli_flag cli_user_remove_flags[] = {
    {"erase", .help = "Also erase the user's conversations from the archives of colleagues."},
    {0},
};

static int cli_user_remove(struct cli_command *command)
{
    Admin__RemoveUserRequest request = ADMIN__REMOVE_USER_REQUEST__INIT;
    request.erase = cli_command_flag(command, "erase") != NULL;
    request.user = UNCONST(command->args[0]);
    const int refused = cli_command_confirm_call(command, "remove user", request.user,
                                                 CLI_REQUEST(UserService_Remove, &request));
    if (refused != 0)
        return refused;
    Admin__RemoveUserResponse *answer = CLI_CALL(command, UserService_Remove, &request);
    if (!answer || cli_command_print(command, answer))
        return command->exit_code;
    (void)printf("user %s removed, %llu sessions ended\n", answer->user,
                 (unsigned long long)answer->sessions_ended);
    if (answer->is_erased)
        (void)printf("the conversations are erased from the archives of colleagues too%s\n",
                     request.erase ? "" : ", because not all nodes are upgraded yet");
    cli_grace_print(answer->grace_days, "user", answer->user, answer->notice);
    return CLI_EXIT_OK;
}

/* ---- disable, enable, role ------------------------------------------------------------ */

/* Calls a method that returns the user, and prints the sentence on success. */
static int user_alter(struct cli_command *command, const struct rpc_signature *method,
                      const ProtobufCMessage *request, const char *sentence)
{
    Admin__User *user = CLI_CALL_AS(Admin__User, command, method, request);
    if (user && !cli_command_print(command, user))
        (void)printf("%s: %s\n", user->user, sentence);
    return command->exit_code;
}

static int user_switch(struct cli_command *command, bool is_disabled)
{
    Admin__SetUserDisabledRequest request = ADMIN__SET_USER_DISABLED_REQUEST__INIT;
    request.user = UNCONST(command->args[0]);
    request.is_disabled = is_disabled;
    return user_alter(command, CLI_REQUEST(UserService_SetDisabled, &request),
                      is_disabled ? "disabled" : "enabled");
}

static int cli_user_disable(struct cli_command *command)
{
    return user_switch(command, true);
}

static int cli_user_enable(struct cli_command *command)
{
    return user_switch(command, false);
}

static int cli_user_role(struct cli_command *command)
{
    Admin__SetUserRoleRequest request = ADMIN__SET_USER_ROLE_REQUEST__INIT;
    request.user = UNCONST(command->args[0]);
    request.role = UNCONST(command->args[1]);
    return user_alter(command, CLI_REQUEST(UserService_SetRole, &request), command->args[1]);
}

/* ---- roster, count -------------------------------------------------------------------- */

static void user_roster_rows(struct cli_table *table, const void *answer)
{
    const Admin__ListRosterResponse *page = answer;
    for (size_t i = 0; i < page->n_contacts; i++) {
        const Admin__Contact *c = page->contacts[i];
        const char *cells[] = {c->contact, c->name, c->is_asked ? "asked" : c->subscription};
        cli_output_row(table, cells);
    }
}

static int cli_user_roster(struct cli_command *command)
{
    static const char *const headers[] = {"CONTACT", "NAME", "SUBSCRIPTION"};
    Admin__ListRosterRequest request = ADMIN__LIST_ROSTER_REQUEST__INIT;
    request.user = UNCONST(command->args[0]);
    return cli_pages_print(
        command, &(struct cli_pages){CLI_PAGES_METHOD(RosterService_List, &request),
                                     .name = "contacts", .headers = headers, .header_count = 3,
                                     .add_rows = user_roster_rows});
}

static int cli_user_count(struct cli_command *command)
{
    Admin__CountUsersRequest request = ADMIN__COUNT_USERS_REQUEST__INIT;
    Admin__UserCounts *counts = CLI_CALL(command, UserService_Count, &request);
    if (!counts || cli_command_print(command, counts))
        return command->exit_code;
    (void)printf("registered  %llu\ndisabled    %llu\nonline      %llu\nactive      %llu\n",
                 (unsigned long long)counts->registered, (unsigned long long)counts->disabled,
                 (unsigned long long)counts->online, (unsigned long long)counts->active);
    if (counts->guests > 0)
        (void)printf("guests      %llu\n", (unsigned long long)counts->guests);
    return CLI_EXIT_OK;
}

/* ---- The verbs --------------------------------------------------------------------------- */

static const struct cli_verb user_verbs[] = {
    {"user", "add", "USER [--password-stdin] [OPTION...]", "Add a user.",
     CLI_OPTION_PASSWORD_STDIN, 1, 1, .run = cli_user_add, .data = &kinds_directory_user,
     .make_flags = cli_user_add_flags},
    {"user", "update", "USER OPTION... [--yes]", "Change a user's directory entry.",
     CLI_OPTION_YES, 1, 1, .run = cli_object_update, .data = &kinds_directory_user,
     .make_flags = cli_object_update_flags},
    {"user", "import", "FILE|FOLDER... [--format csv|xep0227] [--dry-run] [--merge]",
     "Import users from tables or XEP-0227 files.", CLI_OPTION_FORMAT, 1, CLI_ARGS_MAX,
     .run = cli_user_import, .flags = cli_import_flags},
    {"user", "export", "FILE [USER...] [--format xep0227]",
     "Export users and their data (XEP-0227); FILE - is standard output.", CLI_OPTION_FORMAT, 1,
     CLI_ARGS_MAX, .run = cli_xep0227_export},
    {"user", "passwd", "USER [--password-stdin]", "Change a password; device passwords end.",
     CLI_OPTION_PASSWORD_STDIN | CLI_OPTION_YES, 1, 1, .run = cli_user_passwd},
    {"user", "list", "[TEXT] [OPTION...]",
     "List users, or those with a name, mail address or number.", 0, 0, 1, .run = cli_user_list,
     .flags = cli_user_list_flags, .data = &kinds_directory_user},
    {"user", "search", "TEXT", "List the users with a name, mail address or number.", 0, 1, 1,
     .run = cli_user_list},
    {"user", "show", "USER [--entry]", "Show a user, recent logins, and why a login fails.", 0,
     1, 1, .run = cli_person_show, .flags = cli_user_view_flags, .data = &kinds_directory_user},
    {"user", "rename", "USER NEW-ADDRESS [--user-id ID] [--yes]",
     "Change a user's IM address; contacts, archives and rooms follow.", CLI_OPTION_YES, 2, 2,
     .run = cli_user_rename, .flags = cli_user_rename_flags},
    {"user", "remove", "USER [--erase] [--yes]",
     "Remove a user and the user's data; colleagues keep their history.", CLI_OPTION_YES, 1, 1,
     .run = cli_user_remove, .flags = cli_user_remove_flags},
    {"user", "link", "USER CONTACT", "Subscribe two users to each other's presence.", 0, 2, 2,
     .run = cli_contact_add},
    {"user", "disable", "USER [--yes]",
     "Block a user's logins and end the device passwords; the data is kept.", CLI_OPTION_YES, 1,
     1, .run = cli_user_disable},
    {"user", "enable", "USER", "Enable a disabled user.", 0, 1, 1, .run = cli_user_enable},
    {"user", "role", "USER viewer|auditor|compliance|helpdesk|operator|admin|none",
     "Set a user's role for the console and ad-hoc commands.", CLI_OPTION_YES, 2, 2,
     .run = cli_user_role},
    {"user", "roster", "USER", "List a user's contacts.", 0, 1, 1, .run = cli_user_roster},
    {"user", "count", "", "Count registered and online users.", 0, 0, 0, .run = cli_user_count},
};

const struct cli_verb_table cli_user_verbs = CLI_VERBS(user_verbs);
