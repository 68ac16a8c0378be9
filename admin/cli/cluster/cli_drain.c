/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_drain.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "admin/cli/cluster/cli_cluster.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.rpc.h"

enum {
    LOOK_MS = 250,
    /* Give up if no client leaves for this long: the rest know no other node. */
    STUCK_MS = 20000,
    /* After the last client has left. Client libraries reconnect within 15 s. */
    RESUME_MS = 20000,
    NAMED_SESSIONS_MAX = 20,
};

/* ---- node drain ------------------------------------------------------------------------- */

struct drain_progress {
    uint64_t clients, sessions, fewest, moved_ms;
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
    const bool is_resuming = node->clients == 0 && node->sessions > 0;
    const char *sessions =
        node->sessions == 1 ? "session has yet to resume" : "sessions have yet to resume";
    const char *clients = node->clients == 1 ? "client remaining" : "clients remaining";
    if (!p->is_shown || node->clients != p->clients ||
        (is_resuming && node->sessions != p->sessions))
        (void)fprintf(stderr, p->is_terminal ? "\r\033[K%s: %llu %s" : "%s: %llu %s\n",
                      node->name,
                      (unsigned long long)(is_resuming ? node->sessions : node->clients),
                      is_resuming ? sessions : clients);
    p->clients = node->clients;
    p->sessions = node->sessions;
    p->is_shown = true;
}

/* Names the sessions that are still on the node. A failure to list them does not fail the
 * drain. */
static void drain_name_sessions(struct cli_command *command, const char *name)
{
    CLEANUP(strbuf_done) struct strbuf token = {0};
    size_t count = 0;
    do {
        Admin__ListSessionsRequest request = ADMIN__LIST_SESSIONS_REQUEST__INIT;
        request.page_token = UNCONST(strbuf_span(&token).ptr);
        Admin__ListSessionsResponse *page = CLI_CALL(command, SessionService_List, &request);
        if (!page)
            return;
        for (size_t i = 0; i < page->n_sessions; i++) {
            const Admin__Session *s = page->sessions[i];
            if (strcmp(s->node, name) == 0 && count++ < NAMED_SESSIONS_MAX)
                (void)fprintf(stderr, "%s: %s/%s %s\n", name, s->user, s->resource,
                              s->is_online ? "is still connected"
                                           : "has not resumed elsewhere");
        }
        strbuf_clear(&token);
        strbuf_add_text(&token, page->next_page_token);
    } while (token.size > 0);
    if (count > NAMED_SESSIONS_MAX)
        (void)fprintf(stderr, "%s: and %zu more; see presencectl session list\n", name,
                      count - NAMED_SESSIONS_MAX);
}

/* A session without a connection is no failure: its client may be switched off, and can still
 * resume on another node. node: NULL if it has left the cluster. */
static int drain_finish(struct cli_command *command, const Admin__ClusterStatus *status,
                        const Admin__NodeStatus *node)
{
    const char *name = command->args[0];
    if (node && node->is_away && node->sessions > 0)
        drain_name_sessions(command, name);
    if (node && (!node->is_away || node->clients > 0)) {
        cli_output_error("presencectl session list",
                         node->is_away ? "%s: the remaining clients keep reconnecting to it"
                                       : "%s: the drain has not taken effect",
                         name);
        return CLI_EXIT_DEGRADED;
    }
    if (!cli_command_print(command, status))
        (void)printf("%s is drained; to return it to service: presencectl node fallback %s\n",
                     name, name);
    return CLI_EXIT_OK;
}

/* Polls until the node has no sessions, or the number of its clients has stopped falling. */
static int drain_wait(struct cli_command *command)
{
    struct drain_progress progress = {.is_terminal = isatty(STDERR_FILENO) == 1,
                                      .moved_ms = monoclock_ms()};
    const char *name = command->args[0];
    const uint64_t resume_ms = command->has_timeout ? command->where.timeout_ms : RESUME_MS;
    for (;;) {
        Admin__ClusterStatus *status = cli_cluster_ask(command);
        if (!status)
            return command->exit_code;
        const Admin__NodeStatus *node = drain_node(status, name);
        const bool is_away = node && node->is_away;
        if (is_away)
            drain_show(&progress, node);
        const uint64_t limit_ms = is_away && node->clients == 0 ? resume_ms : STUCK_MS;
        if (!node || (is_away && node->sessions == 0) ||
            monoclock_ms() - progress.moved_ms > limit_ms) {
            if (progress.is_terminal && progress.is_shown)
                (void)fputs("\r\033[K", stderr);
            return drain_finish(command, status, node);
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
