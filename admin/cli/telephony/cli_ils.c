/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/telephony/cli_ils.h"

#include "presenced/admin/v1/ils_admin.rpc.h"
#include "presenced/admin/v1/object.pb-c.h"

static void cli_ils_print(const Admin__IlsClusterList *list)
{
    static const char *const headers[] = {"CLUSTER", "ROLE",   "HUB",          "STATUS",
                                          "ADDRESS", ">USERS", "LAST CONTACT", "REASON"};
    char users[CLI_OUTPUT_CELL], contact[CLI_OUTPUT_CELL];

    if (list->n_clusters == 0) {
        cli_output_line("ILS is off: %s", list->notice);
        return;
    }
    struct cli_table *table = cli_output_table(headers, COUNT_OF(headers));
    for (size_t i = 0; i < list->n_clusters; i++) {
        const Admin__IlsClusterStatus *c = list->clusters[i];
        cli_output_row(
            table,
            (const char *[]){
                c->cluster_id, c->role, c->hub[0] ? c->hub : "-", c->status,
                c->n_addresses ? c->addresses[0] : "-", cli_output_number(users, c->user_count),
                c->last_contact_us ? cli_output_time(contact, c->last_contact_us) : "-",
                c->reason[0] ? c->reason : "-"});
    }
    cli_output_print(table);
}

static int cli_ils_status(struct cli_command *command)
{
    const Admin__ListIlsClustersRequest request = ADMIN__LIST_ILS_CLUSTERS_REQUEST__INIT;
    Admin__IlsClusterList *list =
        CLI_CALL_AS(Admin__IlsClusterList, command, command->verb->data, &request.base);

    if (!list)
        return command->exit_code;
    if (!cli_command_print(command, list))
        cli_ils_print(list);
    for (size_t i = 0; i < list->n_clusters; i++)
        if (list->clusters[i]->reason[0])
            return CLI_EXIT_DEGRADED;
    return CLI_EXIT_OK;
}

static int cli_ils_remove(struct cli_command *command)
{
    Admin__ObjectRequest request = ADMIN__OBJECT_REQUEST__INIT;
    const int exit_code = cli_command_confirm(command, "remove ILS cluster", command->args[0]);

    if (exit_code)
        return exit_code;
    request.name = UNCONST(command->args[0]);
    Admin__IlsClusterStatus *removed = CLI_CALL(command, IlsClusterService_Remove, &request);
    if (removed && !cli_command_print(command, removed))
        cli_output_line("ILS cluster %s removed", removed->cluster_id);
    return command->exit_code;
}

static const struct cli_verb ils_verbs[] = {
    {"ils", "status", "", "Show the ILS network; exit code 4 if a cluster is unreachable.",
     .run = cli_ils_status, .data = RPC_SIGNATURE(IlsClusterService_List)},
    {"ils", "sync", "", "Reconnect to the neighbouring ILS clusters and compare all data.",
     .run = cli_ils_status, .data = RPC_SIGNATURE(IlsClusterService_Sync)},
    {"ils", "remove", "CLUSTER [--yes]",
     "On a hub: forget an unreachable cluster and its users.", CLI_OPTION_YES, 1, 1,
     .run = cli_ils_remove},
};

const struct cli_verb_table cli_ils_verbs = CLI_VERBS(ils_verbs);
