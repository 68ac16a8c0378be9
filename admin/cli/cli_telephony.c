/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "admin/cli/cli_verbs.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/object.pb-c.h"
#include "proto/rpc/object/kinds_telephony.h"

static int cli_sync_telephony(struct cli_command *command)
{
    Presenced__Admin__V1__ObjectRequest request = PRESENCED__ADMIN__V1__OBJECT_REQUEST__INIT;
    int exit_code = CLI_EXIT_OK;
    request.name = (char *)(uintptr_t)command->args[0];
    CLEANUP(cli_command_release)
    Presenced__Admin__V1__TelephonyCluster *cluster =
        cli_command_call(command, "/presenced.admin.v1.TelephonyClusterService/Sync",
                         &request.base, kinds_telephony_cluster.type, &exit_code);
    if (!cluster)
        return exit_code;
    if (!cli_command_print(command, cluster))
        (void)printf("telephony cluster %s: %s\n", cluster->name, cluster->notice);
    return cluster->reason[0] ? CLI_EXIT_DEGRADED : CLI_EXIT_OK;
}

static const struct cli_verb telephony_verbs[] = {
    {"telephony", "sync", "NAME",
     "Fetch the token keys of a telephony cluster now; exit code 4 if it is not synchronized.",
     0, 1, 1, .run = cli_sync_telephony},
};

const struct cli_verb_table cli_telephony_verbs = CLI_VERBS(telephony_verbs);
