/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/auth/cli_ldap.h"

#include <stdio.h>

#include "admin/cli/core/cli_job.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/ldap.rpc.h"

static int cli_ldap_sync(struct cli_command *command)
{
    Admin__LdapSyncRequest request = ADMIN__LDAP_SYNC_REQUEST__INIT;
    request.name = UNCONST(command->args[0]);
    request.dry_run = strcmp(command->verb->word, "preview") == 0;
    request.confirm_disable = cli_command_flag(command, "confirm-disable") != NULL;
    request.relink = cli_command_flag(command, "relink") != NULL;
    char *users[CLI_GIVEN_MAX];
    request.take_over = users;
    for (size_t i = 0; i < command->given_count; i++)
        if (strcmp(command->given[i].flag->name, "take-over") == 0)
            users[request.n_take_over++] = UNCONST(command->given[i].value);
    return cli_job_submit(command, CLI_REQUEST(LdapService_Sync, &request));
}

static int cli_ldap_cancel(struct cli_command *command)
{
    return cli_job_cancel_by(command, RPC_SIGNATURE(LdapService_CancelSync));
}

static int cli_ldap_status(struct cli_command *command)
{
    Admin__ObjectRequest request = ADMIN__OBJECT_REQUEST__INIT;
    request.name = UNCONST(command->args[0]);
    Admin__LdapSyncStatus *status = CLI_CALL(command, LdapService_GetSyncStatus, &request);
    if (!status || cli_command_print(command, status))
        return command->exit_code;
    char buffer[CLI_OUTPUT_CELL];
    (void)printf("state:         %s\n", status->state);
    (void)printf("last success:  %s\n", status->last_success_us
                                            ? cli_output_time(buffer, status->last_success_us)
                                            : "never");
    (void)printf("next sync:     %s\n", status->next_sync_us
                                            ? cli_output_time(buffer, status->next_sync_us)
                                            : "not scheduled");
    if (!status->job)
        return command->exit_code;
    CLEANUP(strbuf_done) struct strbuf counts = {0};
    cli_job_counts(status->job, &counts);
    (void)printf("job:           %s\nprogress:      %u of %u entries: %s\n", status->job->name,
                 status->job->processed, status->job->total, counts.data);
    cli_output_line("message:       %s", status->job->message);
    return command->exit_code;
}

static const struct cli_flag cli_ldap_sync_flags[] = {
    {"confirm-disable", NULL,
     "Disable missing users, and empty teams, even beyond the directory's limit.", NULL},
    {"relink", NULL,
     "Let a new entry take over the missing user with its user ID, or the team with its cn.",
     NULL},
    {"take-over", "USER",
     "Let an entry take over this local user despite a role, a hold or other names; may be "
     "repeated. '*': all.",
     NULL},
    CLI_JOB_NO_WAIT,
    {0},
};

static const struct cli_verb cli_ldap_verb_rows[] = {
    {"ldap", "preview", "NAME", "Show what a sync of a directory would change.", 0, 1, 1,
     .run = cli_ldap_sync, .flags = cli_ldap_sync_flags + 1},
    {"ldap", "sync", "NAME", "Sync the users of a directory now.", 0, 1, 1,
     .run = cli_ldap_sync, .flags = cli_ldap_sync_flags},
    {"ldap", "status", "NAME", "Show the last and the next sync of a directory.", 0, 1, 1,
     .run = cli_ldap_status},
    {"ldap", "cancel", "NAME", "Stop the sync of a directory.", 0, 1, 1,
     .run = cli_ldap_cancel},
};

const struct cli_verb_table cli_ldap_verbs = CLI_VERBS(cli_ldap_verb_rows);
