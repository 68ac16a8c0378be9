/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_drain.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "admin/cli/cluster/cli_cluster.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"

enum {
    LOOK_MS = 250,
    /* Give up if no client leaves for this long: the rest know no other node. */
    STUCK_MS = 20000,
};

/* ---- node drain ------------------------------------------------------------------------- */

struct drain_progress {
    uint64_t clients, fewest, moved_ms;
    bool is_terminal, is_shown;
};

static const Admin__NodeStatus *drain_node(const Admin__ClusterStatus *status, const char *name)
{
    for (size_t i = 0; i < status->n_nodes; i++)
        if (strcmp(status->nodes[i]->name, name) == 0)
            return status->nodes[i];
    return NULL;
}

static void drain_show(struct drain_progress *p, const Admin__NodeStatus *node)
{
    if (!p->is_shown || node->clients < p->fewest) {
        p->fewest = node->clients;
        p->moved_ms = monoclock_ms();
    }
    if (!p->is_shown || node->clients != p->clients)
        (void)fprintf(stderr,
                      p->is_terminal ? "\r\033[K%s: %llu clients remaining"
                                     : "%s: %llu clients remaining\n",
                      node->name, (unsigned long long)node->clients);
    p->clients = node->clients;
    p->is_shown = true;
}

/* Polls until the node has no clients, or their number has stopped falling. */
static int drain_wait(struct cli_command *command)
{
    struct drain_progress progress = {.is_terminal = isatty(STDERR_FILENO) == 1,
                                      .moved_ms = monoclock_ms()};
    const char *name = command->args[0];
    for (;;) {
        int exit_code = CLI_EXIT_OK;
        CLEANUP(cli_command_release)
        Admin__ClusterStatus *status = cli_cluster_ask(command, &exit_code);
        if (!status)
            return exit_code;
        const Admin__NodeStatus *node = drain_node(status, name);
        const bool is_away = node && node->is_away;
        if (is_away)
            drain_show(&progress, node);
        const bool is_stuck = monoclock_ms() - progress.moved_ms > STUCK_MS;
        const bool is_over = !node || (is_away && node->clients == 0) || is_stuck;
        if (is_over && progress.is_terminal && progress.is_shown)
            (void)fputs("\r\033[K", stderr);
        if (is_over && !is_stuck) {
            if (!cli_command_print(command, status))
                (void)printf(
                    "%s is drained; to return it to service: presencectl node fallback %s\n",
                    name, name);
            return CLI_EXIT_OK;
        }
        if (is_over) {
            cli_output_error("presencectl session list",
                             is_away ? "%s: the remaining clients keep reconnecting to it"
                                     : "%s: the drain has not taken effect",
                             name);
            return CLI_EXIT_DEGRADED;
        }
        const struct timespec pause = {.tv_nsec = LOOK_MS * 1000000L};
        (void)nanosleep(&pause, NULL);
    }
}

int cli_node_drain(struct cli_command *command)
{
    const int exit_code =
        cli_node_order(command, ADMIN__ORDER_NODE_REQUEST__ORDER__DRAIN, NULL);
    return exit_code == CLI_EXIT_OK ? drain_wait(command) : exit_code;
}
