/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/telephony/cli_telephony.h"

#include <stdio.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "presenced/admin/v1/object.pb-c.h"
#include "presenced/admin/v1/phone.rpc.h"
#include "presenced/admin/v1/telephony.rpc.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/rpc_status.h"

static int cli_sync_telephony(struct cli_command *command)
{
    Admin__ObjectRequest request = ADMIN__OBJECT_REQUEST__INIT;
    request.name = UNCONST(command->args[0]);
    Admin__TelephonyCluster *cluster =
        CLI_CALL(command, TelephonyClusterService_Sync, &request);
    if (!cluster)
        return command->exit_code;
    if (!cli_command_print(command, cluster))
        (void)printf("telephony cluster %s: %s\n", cluster->name, cluster->notice);
    return cluster->reason[0] ? CLI_EXIT_DEGRADED : CLI_EXIT_OK;
}

/* Prompts for the AXL password only once the cluster asks for it, so that other
 * refusals come first. Returns an exit code; with CLI_EXIT_OK the reply is filled in. */
static int cli_request_readdress(struct cli_command *command, char *password,
                                 struct cli_reply *ret_reply)
{
    Admin__ReaddressRequest request = ADMIN__READDRESS_REQUEST__INIT;

    request.axl_password = password;
    request.name = UNCONST(command->args[0]);
    request.address = UNCONST(command->args[1]);
    if (!command->is_password_stdin) {
        (void)CLI_TRY(command->client, PhonePresenceService_Readdress, &request, ret_reply);
        if (ret_reply->status != RPC_STATUS_FAILED_PRECONDITION || !isatty(STDIN_FILENO) ||
            !span_is(strbuf_span(&ret_reply->hint), "--password-stdin"))
            return CLI_EXIT_OK;
        cli_client_reply_done(ret_reply);
    }
    const int exit_code = cli_command_password(command, "the AXL user", password);
    if (exit_code == CLI_EXIT_OK)
        (void)CLI_TRY(command->client, PhonePresenceService_Readdress, &request, ret_reply);
    return exit_code;
}

static int cli_readdress_telephony(struct cli_command *command)
{
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};
    char password[CLI_PASSWORD_SIZE] = "";

    const int exit_code = cli_request_readdress(command, password, &reply);
    explicit_bzero(password, sizeof(password));
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    if (reply.status != RPC_STATUS_OK)
        return cli_command_fail(command, &reply);
    const Admin__ReaddressResponse *answer = (const void *)reply.answer;
    if (cli_command_print(command, answer))
        return CLI_EXIT_OK;
    for (size_t i = 0; i < answer->n_steps; i++)
        (void)puts(answer->steps[i]);
    return CLI_EXIT_OK;
}

/* `line state` and `line dnd`. */
static int cli_set_line_state(struct cli_command *command)
{
    Admin__SetLineStateRequest request = ADMIN__SET_LINE_STATE_REQUEST__INIT;
    request.name = UNCONST(command->args[0]);
    *(strcmp(command->verb->word, "dnd") == 0 ? &request.dnd : &request.state) =
        UNCONST(command->args[1]);
    Admin__Line *line = CLI_CALL(command, LineService_SetState, &request);
    if (line && !cli_command_print(command, line))
        (void)printf("line %s is %s%s\n", line->name, line->state,
                     line->dnd ? ", with DND" : "");
    return command->exit_code;
}

static const struct cli_verb telephony_verbs[] = {
    {"telephony", "readdress", "NAME ADDRESS [--password-stdin]",
     "Change the address of a telephony cluster with its gateway, ACL and TLS peer subject.",
     CLI_OPTION_PASSWORD_STDIN, 2, 2, .run = cli_readdress_telephony},
    {"line", "state", "LINE|USER idle|ringing|busy|unregistered",
     "Set the call state of a line of this telephony cluster.", 0, 2, 2,
     .run = cli_set_line_state},
    {"line", "dnd", "LINE|USER on|off", "Set or clear Do Not Disturb, as the phone's key does.",
     0, 2, 2, .run = cli_set_line_state},
    {"telephony", "sync", "NAME",
     "Fetch the token keys of a telephony cluster now; exit code 4 if it is not synchronized.",
     0, 1, 1, .run = cli_sync_telephony},
};

const struct cli_verb_table cli_telephony_verbs = CLI_VERBS(telephony_verbs);
