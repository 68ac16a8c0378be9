/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/diagnosis/cli_trace.h"

#include <stdio.h>

#include "presenced/admin/v1/admin.rpc.h"

static int cli_trace_print(struct cli_command *command)
{
    static const char *const headers[] = {"TIME", "MESSAGE", "FROM", "TO",
                                          "NODE", "CLIENT",  "WHAT"};
    Admin__TraceRequest request = ADMIN__TRACE_REQUEST__INIT;
    request.subject = UNCONST(command->args[0]);
    Admin__TraceResponse *answer = CLI_CALL(command, UserService_Trace, &request);
    if (!answer || cli_command_print(command, answer))
        return command->exit_code;
    struct cli_table *table = cli_output_table(headers, 7);
    for (size_t i = 0; i < answer->n_steps; i++) {
        const Admin__TraceStep *s = answer->steps[i];
        char time[CLI_OUTPUT_CELL];
        const char *cells[] = {cli_output_time(time, s->time_us), s->message,  s->from, s->to,
                               s->node[0] ? s->node : "store",    s->resource, s->what};
        cli_output_row(table, cells);
    }
    cli_output_print(table);
    if (answer->silent)
        (void)fprintf(stderr, "%u nodes did not answer\n", answer->silent);
    return CLI_EXIT_OK;
}

static const struct cli_verb trace_verbs[] = {
    {"trace", "", "USER | STANZA-ID",
     "Trace the delivery of a message or of a user's messages.", 0, 1, 1,
     .run = cli_trace_print},
};

const struct cli_verb_table cli_trace_verbs = CLI_VERBS(trace_verbs);
