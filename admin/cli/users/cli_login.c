/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/users/cli_login.h"

#include "base/util/decimal.h"
#include "presenced/admin/v1/person.rpc.h"

const struct cli_flag cli_login_flags[] = {
    {"user", "USER", "Only this user's. If there is none: names that contain it.", NULL},
    {"failed", NULL, "Only failures.", NULL},
    {"address", "ADDRESS", "Only from this IP address or network.", NULL},
    {"limit", "NUMBER", "The most rows to print, up to 1000. Default: 100.", NULL},
    {0},
};

static void login_warn_silent(Admin__SilentNode *const *nodes, size_t count)
{
    for (size_t i = 0; i < count; i++)
        cli_output_error(NULL, "warning: %s did not answer: %s", nodes[i]->node,
                         nodes[i]->reason);
}

void cli_login_print(const struct cli_command *command, const Admin__LoginList *list,
                     size_t max)
{
    static const char *const headers[] = {"TIME", "NAME",      "PROTOCOL", "ADDRESS",
                                          "NODE", ">TIMES",    "RESULT",   "FIRST",
                                          "USER", "MECHANISM", "ADVICE"};
    struct cli_table *table = cli_output_table(headers, command->format == CLI_WIDE ? 11 : 7);

    for (size_t i = 0; i < list->n_events && i < max; i++) {
        const Admin__LoginEvent *e = list->events[i];
        char buffers[4][CLI_OUTPUT_CELL];
        (void)snprintf(buffers[3], CLI_OUTPUT_CELL, "%s/%s", e->cluster, e->node);
        cli_output_row(table, (const char *[]){cli_output_time(buffers[0], e->time_us),
                                               e->name[0] ? e->name : e->account, e->protocol,
                                               e->address, e->cluster[0] ? buffers[3] : e->node,
                                               cli_output_number(buffers[1], e->count),
                                               e->is_success ? "ok" : e->reason,
                                               cli_output_time(buffers[2], e->first_us),
                                               e->account, e->mechanism, e->advice});
    }
    cli_output_print(table);
    for (size_t i = 0; i < list->n_throttles; i++)
        cli_output_line("%s throttles %s after %u failures; the next attempt waits %u s",
                        list->throttles[i]->node, list->throttles[i]->address,
                        list->throttles[i]->failures, list->throttles[i]->wait_seconds);
    login_warn_silent(list->silent_nodes, list->n_silent_nodes);
}

int cli_login_list(struct cli_command *command)
{
    Admin__ListLoginsRequest request = ADMIN__LIST_LOGINS_REQUEST__INIT;
    const char *user = cli_command_flag(command, "user"),
               *address = cli_command_flag(command, "address");
    const char *limit = cli_command_flag(command, "limit");

    if (limit && (decimal_u32(span_text(limit), &request.limit) < 0 || request.limit == 0)) {
        cli_output_error(NULL, "--limit must be a positive number");
        return CLI_EXIT_USAGE;
    }
    request.user = user ? UNCONST(user) : request.user;
    request.address = address ? UNCONST(address) : request.address;
    request.failed_only = cli_command_flag(command, "failed") != NULL;
    Admin__LoginList *list = CLI_CALL(command, LoginService_List, &request);
    if (!list || cli_command_print(command, list))
        return command->exit_code;
    cli_login_print(command, list, SIZE_MAX);
    if (list->has_more)
        cli_output_error("use --limit, --user or --address", "older logins are left out");
    return CLI_EXIT_OK;
}

int cli_login_unblock(struct cli_command *command)
{
    Admin__UnblockLoginRequest request = ADMIN__UNBLOCK_LOGIN_REQUEST__INIT;

    request.user = UNCONST(command->args[0]);
    Admin__UnblockLoginResponse *answer = CLI_CALL(command, LoginService_Unblock, &request);
    if (!answer)
        return command->exit_code;
    if (!cli_command_print(command, answer)) {
        for (size_t i = 0; i < answer->n_lifted; i++)
            cli_output_line("%s is unblocked on %s for %s", answer->user,
                            answer->lifted[i]->node, answer->lifted[i]->address);
        if (answer->n_lifted == 0)
            cli_output_line("%s was not throttled", answer->user);
    }
    login_warn_silent(answer->silent_nodes, answer->n_silent_nodes);
    return answer->n_silent_nodes ? CLI_EXIT_DEGRADED : CLI_EXIT_OK;
}
