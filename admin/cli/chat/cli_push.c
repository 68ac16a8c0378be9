/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/chat/cli_push.h"

#include "presenced/admin/v1/push.rpc.h"

static int push_run_devices(struct cli_command *command)
{
    static const char *const headers[] = {"RESOURCE", "APP OR SERVICE", "REGISTERED",
                                          "LAST PUSH", "LAST ERROR"};
    Admin__PushDevicesRequest request = ADMIN__PUSH_DEVICES_REQUEST__INIT;

    request.user = UNCONST(command->args[0]);
    Admin__PushDeviceList *list =
        CLI_CALL_AS(Admin__PushDeviceList, command, command->verb->data, &request.base);
    if (!list || cli_command_print(command, list))
        return command->exit_code;
    if (strcmp(command->verb->word, "forget") == 0) {
        cli_output_line("removed registrations: %zu", list->n_devices);
        return command->exit_code;
    }
    struct cli_table *table = cli_output_table(headers, COUNT_OF(headers));
    for (size_t i = 0; i < list->n_devices; i++) {
        const Admin__PushDevice *device = list->devices[i];
        char registered[CLI_OUTPUT_CELL], pushed[CLI_OUTPUT_CELL];
        const char *cells[] = {device->resource, device->app[0] ? device->app : device->service,
                               cli_output_time(registered, device->registered_us),
                               device->pushed_us ? cli_output_time(pushed, device->pushed_us)
                                                 : "never",
                               device->last_error};
        cli_output_row(table, cells);
    }
    cli_output_print(table);
    return command->exit_code;
}

static const struct cli_verb push_verbs[] = {
    {"push", "devices", "USER", "List a user's devices that get push notifications.",
     .args_min = 1, .args_max = 1, .run = push_run_devices,
     .data = RPC_SIGNATURE(PushDeviceService_ListOfUser)},
    {"push", "forget", "USER", "Remove a user's push registrations.", .args_min = 1,
     .args_max = 1, .run = push_run_devices, .data = RPC_SIGNATURE(PushDeviceService_Remove)},
};

const struct cli_verb_table cli_push_verbs = CLI_VERBS(push_verbs);
