/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_restored.h"

#include <poll.h>
#include <stdio.h>

#include "admin/cli/cluster/cli_backup.h"
#include "admin/cli/cluster/cli_target.h"
#include "base/sys/monoclock.h"
#include "presenced/admin/v1/backup.rpc.h"
#include "presenced/admin/v1/restore.rpc.h"
#include "proto/rpc/rpc_json.h"

enum { RESTORED_WAIT_MS = 60000, RESTORED_POLL_MS = 100 };

const struct cli_flag cli_restored_flags[] = {
    {.name = "isolated",
     .help = "Make a copy that never contacts another system, for a drill."},
    CLI_TARGET_BACKUP_FLAG,
    CLI_TARGET_RESTORE_FLAG,
    CLI_TARGET_FLAGS,
    {0},
};

const struct rpc_signature *cli_restored_begin_method(const struct cli_command *command)
{
    return cli_command_flag(command, "isolated") ? RPC_SIGNATURE(RestoreService_BeginIsolated)
                                                 : RPC_SIGNATURE(BackupService_BeginRestore);
}

static Admin__RestoreReport *restored_get(struct cli_command *command, bool with_credentials)
{
    Admin__GetRestoreRequest request = ADMIN__GET_RESTORE_REQUEST__INIT;

    request.with_credentials = with_credentials;
    return CLI_CALL(command, RestoreService_GetReport, &request);
}

/* The report once the state is no longer "checking", or after RESTORED_WAIT_MS. */
static Admin__RestoreReport *restored_await(struct cli_command *command, bool with_credentials)
{
    for (const uint64_t end_ms = monoclock_ms() + RESTORED_WAIT_MS; monoclock_ms() < end_ms;) {
        Admin__RestoreReport *report = restored_get(command, false);
        if (!report)
            return NULL;
        if (strcmp(report->state, "checking") != 0)
            break;
        (void)poll(NULL, 0, RESTORED_POLL_MS);
    }
    return restored_get(command, with_credentials);
}

static void restored_print_credentials(const Admin__RestoreReport *report)
{
    char time[CLI_OUTPUT_CELL];

    (void)printf("\nThese credentials are valid as they were at %s.\nRevoke again those that "
                 "were revoked or changed after that:\n",
                 cli_output_time(time, report->backup_us));
    for (size_t i = 0; i < report->n_credentials; i++) {
        const Admin__RestoreCredentials *kind = report->credentials[i];
        if (kind->is_counted)
            cli_output_line("  %s (%llu): %s", kind->title, (unsigned long long)kind->count,
                            kind->revoke);
        else
            cli_output_line("  %s: %s", kind->title, kind->revoke);
        for (size_t k = 0; k < kind->n_names; k++)
            cli_output_line("      %s", kind->names[k]);
        if (kind->n_names > 0 && kind->count > kind->n_names)
            cli_output_line("      and %llu more",
                            (unsigned long long)(kind->count - kind->n_names));
    }
}

static void restored_print(const Admin__RestoreReport *report)
{
    cli_output_line("%s: %s", report->state, report->text);
    if (report->hint[0])
        cli_output_line("  %s", report->hint);
    for (size_t i = 0; i < report->n_waiting_peers; i++)
        cli_output_line("peer %s is not linked yet; a full sync follows when it is",
                        report->waiting_peers[i]);
    for (size_t i = 0; i < report->n_waiting_groups; i++) {
        const Admin__RestoreWaitingGroup *group = report->waiting_groups[i];
        cli_output_line("redundancy group %s is created when its nodes have joined: %s%s%s",
                        group->name, group->n_nodes > 0 ? group->nodes[0] : "",
                        group->n_nodes > 1 ? " " : "",
                        group->n_nodes > 1 ? group->nodes[1] : "");
    }
    if (report->n_credentials > 0)
        restored_print_credentials(report);
}

int cli_restored_report(struct cli_command *command, const Admin__Backup *backup)
{
    Admin__RestoreReport *report = restored_await(command, true);

    /* The restore is complete even if the report fails. */
    if (report && (command->format == CLI_JSON || command->format == CLI_YAML)) {
        Admin__Backup brief = *backup;
        brief.n_file_sizes = brief.manifest.len = 0;
        json_t *json = rpc_json_of(&brief.base);
        (void)json_object_set_new(json, "restore", rpc_json_of(&report->base));
        cli_output_json(json, command->format);
        return CLI_EXIT_OK;
    }
    cli_backup_print_summary(command, "restored", backup);
    if (report)
        restored_print(report);
    return CLI_EXIT_OK;
}

static int restored_status(struct cli_command *command)
{
    Admin__RestoreReport *report = restored_get(command, true);

    if (report && !cli_command_print(command, report))
        restored_print(report);
    return command->exit_code;
}

static int restored_take_over(struct cli_command *command)
{
    Admin__TakeOverRequest request = ADMIN__TAKE_OVER_REQUEST__INIT;

    request.is_forced = cli_command_flag(command, "force") != NULL;
    Admin__RestoreReport *begun = CLI_CALL(command, RestoreService_TakeOver, &request);
    Admin__RestoreReport *report = begun ? restored_await(command, false) : NULL;
    if (!report)
        return command->exit_code;
    if (strcmp(report->state, "final") != 0) {
        cli_output_error("stop all nodes of the original and repeat the command; if they are "
                         "stopped, add --force",
                         "%s", report->text);
        return CLI_EXIT_REFUSED;
    }
    if (!cli_command_print(command, report))
        restored_print(report);
    return CLI_EXIT_OK;
}

static const struct cli_flag restored_takeover_flags[] = {
    {.name = "force", .help = "Do not check whether the original runs."},
    {0},
};

static const struct cli_verb restored_verbs[] = {
    {"cluster", "restore-status", "",
     "Show the state of a restored cluster, and the credentials that are valid again.", 0, 0, 0,
     .run = restored_status},
    {"cluster", "takeover", "[--force]",
     "Make a restored cluster replace the stopped original permanently.", 0, 0, 0,
     .run = restored_take_over, .flags = restored_takeover_flags},
};

const struct cli_verb_table cli_restored_verbs = CLI_VERBS(restored_verbs);
