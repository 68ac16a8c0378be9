/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/chat/cli_message.h"

#include <stdio.h>

#include "admin/cli/config/cli_change.h"
#include "admin/cli/core/cli_command.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "presenced/admin/v1/message.rpc.h"

enum { MESSAGE_INPUT_MAX = 10001 }; /* the server's limit and a newline */

/* The argument, or with "-" standard input without its last newline. */
static bool message_read_text(const char *argument, struct strbuf *text)
{
    const bool is_input = strcmp(argument, "-") == 0;

    strbuf_add_text(text, is_input ? "" : argument);
    if ((is_input && cli_change_read_file("-", MESSAGE_INPUT_MAX, text) != 0) ||
        strlen(text->data) != text->size || !utf8_is_valid(strbuf_span(text))) {
        cli_output_error(NULL, "the text must be UTF-8 of at most 10,000 bytes");
        return false;
    }
    if (is_input && text->size > 0 && text->data[text->size - 1] == '\n')
        text->data[--text->size] = '\0';
    return true;
}

static int message_run_send(struct cli_command *command)
{
    Admin__SendMessageRequest request = ADMIN__SEND_MESSAGE_REQUEST__INIT;
    CLEANUP(strbuf_done) struct strbuf text = {0};

    if (command->given_count != 1 + (size_t)(cli_command_flag(command, "id") != NULL)) {
        cli_output_error(NULL, "give one of --user, --team and --room, once");
        return CLI_EXIT_USAGE;
    }
    if (!message_read_text(command->args[0], &text))
        return CLI_EXIT_USAGE;
    request.user = cli_command_text(command, "user");
    request.team = cli_command_text(command, "team");
    request.room = cli_command_text(command, "room");
    request.id = cli_command_text(command, "id");
    request.text = text.data;
    Admin__SendMessageResponse *answer = CLI_CALL(command, MessageService_Send, &request);
    if (!answer)
        return command->exit_code;
    if (!cli_command_print(command, answer))
        (void)printf("%u sent, %u sent before with this ID, %zu refused\n", answer->sent,
                     answer->duplicates, answer->n_refused);
    for (size_t i = 0; i < answer->n_refused; i++)
        cli_output_error(NULL, "not sent to %s: %s", answer->refused[i]->user,
                         answer->refused[i]->reason);
    return answer->n_refused > 0 ? CLI_EXIT_REFUSED : CLI_EXIT_OK;
}

static const struct cli_flag message_flags[] = {
    {"user", "USER", "Send it to a user.", NULL},
    {"team", "TEAM", "Send it to each user of a team.", NULL},
    {"room", "ROOM", "Send it to a room.", NULL},
    {"id", "ID", "For an hour, no recipient gets this text twice with this ID.", NULL},
    {0},
};

static const struct cli_verb message_verbs[] = {
    {"message", "send", "TEXT|- --user USER|--team TEAM|--room ROOM [--id ID]",
     "Send a chat message from the server.", 0, 1, 1, .run = message_run_send,
     .flags = message_flags},
};

const struct cli_verb_table cli_message_verbs = CLI_VERBS(message_verbs);
