/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_clock.h"

#include <stdio.h>

#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "presenced/admin/v1/time.rpc.h"

static Admin__ClusterTime *clock_get(struct cli_command *command)
{
    const Admin__GetTimeRequest request = ADMIN__GET_TIME_REQUEST__INIT;
    return CLI_CALL(command, TimeService_Get, &request);
}

static int clock_print(const struct cli_command *command, const Admin__ClusterTime *t)
{
    char text[UTC_TIME_SIZE];

    if (!cli_command_print(command, t)) {
        cli_output_line("cluster's time:  %s UTC (%s%s)",
                        utc_time_format(t->time_us, UTC_TIME_SQL, text), t->basis,
                        t->has_majority ? " by most clocks" : "");
        cli_output_line("system clock:    %s UTC (%s)",
                        utc_time_format(t->clock_us, UTC_TIME_SQL, text), t->node_name);
        if (t->log_us)
            cli_output_line("last log entry:  %s UTC",
                            utc_time_format(t->log_us, UTC_TIME_SQL, text));
        cli_output_line("deletion by age: %s", t->is_expiry_paused ? "paused" : "on");
        if (t->problem[0])
            cli_output_error(t->hint, "%s", t->problem);
    }
    return t->problem[0] ? CLI_EXIT_DEGRADED : CLI_EXIT_OK;
}

static int clock_show(struct cli_command *command)
{
    Admin__ClusterTime *t = clock_get(command);
    return t ? clock_print(command, t) : command->exit_code;
}

static int clock_confirm(struct cli_command *command)
{
    const Admin__ConfirmTimeRequest request = ADMIN__CONFIRM_TIME_REQUEST__INIT;
    CLEANUP(strbuf_done) struct strbuf what = {0};
    char text[UTC_TIME_SIZE];
    Admin__ClusterTime *before = clock_get(command);

    if (!before)
        return command->exit_code;
    strbuf_printf(&what, "dating and deleting messages by the time %s UTC of node",
                  utc_time_format(before->clock_us, UTC_TIME_SQL, text));
    const int exit_code = cli_command_confirm(command, what.data, before->node_name);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    for (bool is_first = true;; is_first = false) {
        Admin__ClusterTime *t = CLI_CALL(command, TimeService_Confirm, &request);
        if (!t)
            return command->exit_code;
        if (!t->has_wrong_dates)
            return clock_print(command, t);
        if (is_first)
            (void)fprintf(stderr, "correcting dates; if interrupted, repeat the command\n");
    }
}

static const struct cli_verb clock_verbs[] = {
    {"cluster", "time", "", "Show the cluster's time, and whether it is trusted.", 0, 0, 0,
     .run = clock_show},
    {"cluster", "confirm-time", "[--yes]",
     "Declare this node's clock right, and correct the dates of messages.", CLI_OPTION_YES, 0,
     0, .run = clock_confirm},
};

const struct cli_verb_table cli_clock_verbs = CLI_VERBS(clock_verbs);
