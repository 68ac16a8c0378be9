/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/users/cli_presence.h"

#include <stdio.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "presenced/admin/v1/presence.rpc.h"
#include "proto/rpc/rpc_json.h"

static int cli_presence_show(struct cli_command *command)
{
    static const char *const headers[] = {"USER", "STATE", "NOTE"};
    Admin__BatchGetPresenceRequest request = ADMIN__BATCH_GET_PRESENCE_REQUEST__INIT;
    char *users[CLI_ARGS_MAX];

    request.users = users;
    for (size_t i = 0; i < command->arg_count; i++)
        users[request.n_users++] = UNCONST(command->args[i]);
    Admin__BatchGetPresenceResponse *answer =
        CLI_CALL(command, PresenceService_BatchGet, &request);
    int exit_code = command->exit_code;
    for (size_t i = 0; answer && i < answer->n_presences; i++)
        if (strcmp(answer->presences[i]->state, "not-found") == 0)
            exit_code = CLI_EXIT_REFUSED;
    if (!answer || cli_command_print(command, answer))
        return exit_code;
    struct cli_table *table = cli_output_table(headers, COUNT_OF(headers));
    for (size_t i = 0; i < answer->n_presences; i++) {
        const Admin__UserPresence *p = answer->presences[i];
        cli_output_row(table, (const char *[]){p->user, p->state, p->note});
    }
    cli_output_print(table);
    return exit_code;
}

static void cli_presence_print_words(const char *name, const char *const words[4])
{
    CLEANUP(strbuf_done) struct strbuf line = {0};

    strbuf_add_text(&line, name);
    for (size_t i = 0; i < 4; i++)
        if (words[i][0])
            strbuf_printf(&line, "  %s", words[i]);
    cli_output_line("%s", line.data);
}

static void cli_presence_print_event(const void *message, void *arg)
{
    const struct cli_command *command = arg;
    const Admin__NamedEvent *e = message;
    const Admin__EventSubject *s = e->subject;
    const Admin__UserPresence *p = e->presence;
    const Admin__NodeEvent *n = e->node;

    if (command->format == CLI_JSON) {
        json_t *document = rpc_json_of(&e->base);
        (void)json_dumpf(document, stdout, JSON_COMPACT);
        (void)putchar('\n');
        json_decref(document);
    } else if (command->format == CLI_YAML) {
        (void)puts("---");
        (void)cli_command_print(command, e);
    } else if (p) {
        cli_presence_print_words(e->event_name,
                                 (const char *[]){p->user, p->state, p->note, ""});
    } else if (s) {
        cli_presence_print_words(e->event_name,
                                 (const char *[]){s->team, s->room, s->former_user, s->user});
    } else if (n) {
        cli_presence_print_words(e->event_name,
                                 (const char *[]){n->node, n->to, n->reason, n->by});
    } else if (!e->heartbeat) {
        cli_output_line("%s", e->event_name);
    }
    (void)fflush(stdout);
}

static int cli_presence_watch(struct cli_command *command)
{
    Admin__WatchNamedEventsRequest request = ADMIN__WATCH_NAMED_EVENTS_REQUEST__INIT;
    CLEANUP(strbuf_done) struct strbuf after = {0};
    const char *seconds = cli_command_flag(command, "seconds");
    char *kinds[CLI_ARGS_MAX], *users[CLI_GIVEN_MAX];

    if (seconds && (decimal_u32(span_text(seconds), &request.seconds) < 0 ||
                    request.seconds == 0 || request.seconds > 60)) {
        cli_output_error(NULL, "--seconds must be a number from 1 to 60");
        return CLI_EXIT_USAGE;
    }
    request.kinds = kinds;
    request.users = users;
    request.after = cli_command_text(command, "after");
    for (size_t i = 0; i < command->arg_count; i++)
        kinds[request.n_kinds++] = UNCONST(command->args[i]);
    for (size_t i = 0; i < command->given_count; i++)
        if (strcmp(command->given[i].flag->name, "user") == 0)
            users[request.n_users++] = UNCONST(command->given[i].value);
    cli_client_set_reader(command->client, cli_presence_print_event, command);
    for (;;) {
        Admin__NamedEvent *last = CLI_CALL(command, NamedEventService_Watch, &request);
        if (!last || seconds || ferror(stdout))
            return command->exit_code;
        strbuf_clear(&after);
        strbuf_add_text(&after, last->event_id);
        request.after = after.data;
    }
}

static const struct cli_flag cli_presence_watch_flags[] = {
    {"user", "USER", "Only this user's presence. May be repeated.", NULL},
    {"after", "ID", "Continue after the event with this ID.", NULL},
    {"seconds", "NUMBER", "Stop after this time, up to 60. Default: never.", NULL},
    {0},
};

static const struct cli_verb presence_verbs[] = {
    {"presence", "show", "USER...", "Show users' presence as a colleague sees it.", 0, 1,
     CLI_ARGS_MAX, .run = cli_presence_show},
    {"event", "watch", "[KIND...]", "Print events: presence, session, user, team, room, node.",
     0, 0, CLI_ARGS_MAX, .run = cli_presence_watch, .flags = cli_presence_watch_flags},
};

const struct cli_verb_table cli_presence_verbs = CLI_VERBS(presence_verbs);
