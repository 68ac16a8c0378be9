/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_wait.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "admin/cli/cluster/cli_cluster.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/rpc_status.h"

enum {
    WAIT_LOOK_MS = 100,
    WAIT_STATUS_AGE_US = 600000, /* by which a status may overstate the time of a heartbeat */
    WAIT_TEXT_SIZE = 512,
};

typedef Admin__ClusterStatus cluster_status;
typedef Admin__NodeStatus node_status;

struct wait {
    const char *name;                     /* of the node that falls back */
    const Admin__OrderNodeRequest *order; /* until the cluster has accepted it */
    bool is_order_in_doubt;               /* it was sent, and no answer came */
    /* The answering node's log index and time when all else was right for the first time. */
    uint64_t index, since_us;
    char why[WAIT_TEXT_SIZE], hint[WAIT_TEXT_SIZE]; /* of the last look that was not the end */
};

static bool wait_for(struct wait *w, const char *hint, const char *name, const char *text)
{
    (void)snprintf(w->why, sizeof(w->why), "%s%s%s", name, name[0] ? ": " : "", text);
    (void)snprintf(w->hint, sizeof(w->hint), "%s", hint);
    return false;
}

static const node_status *wait_find(const cluster_status *status, const char *name)
{
    for (size_t i = 0; i < status->n_nodes; i++)
        if (strcmp(status->nodes[i]->name, name) == 0)
            return status->nodes[i];
    return NULL;
}

static bool wait_has_applied(struct wait *w, const cluster_status *status,
                             const node_status *node)
{
    const node_status *self = wait_find(status, status->node_name);
    if (w->since_us == 0 && self) {
        w->index = self->commit_index;
        w->since_us = status->now_us;
    }
    return node->applied_index >= w->index ||
           wait_for(w, "presencectl cluster status", node->name, "it has not caught up");
}

static bool wait_is_settled(struct wait *w, const cluster_status *status)
{
    char hint[WAIT_TEXT_SIZE] = "presencectl cluster status";
    const node_status *away = NULL;

    for (size_t i = 0; i < status->n_nodes; i++)
        away = status->nodes[i]->is_away ? status->nodes[i] : away;
    if (status->is_degraded || status->restart_blocker[0])
        w->since_us = 0;
    if (status->is_degraded)
        return wait_for(w, hint, "", status->reason);
    if (away)
        (void)snprintf(hint, sizeof(hint), "presencectl node fallback %s", away->name);
    if (status->restart_blocker[0])
        return wait_for(w, hint, "", status->restart_blocker);
    for (size_t i = 0; i < status->n_nodes; i++) {
        const node_status *node = status->nodes[i];
        if (!wait_has_applied(w, status, node))
            return false;
        /* Otherwise it may have stopped just before the command began. */
        if (status->n_nodes > 1 && node->heard_us < w->since_us + WAIT_STATUS_AGE_US)
            return wait_for(w, hint, node->name, "no new heartbeat yet");
    }
    return true;
}

/* The node redirects clients until it has applied its new state itself. */
static bool wait_is_serving(struct wait *w, const cluster_status *status)
{
    const node_status *node = wait_find(status, w->name);
    const char *hint = "the order stays in effect; presencectl cluster status";
    if (!node)
        return wait_for(w, "presencectl node list", w->name, "it has left the cluster");
    if (node->health == ADMIN__NODE_STATUS__HEALTH__OK && !node->is_away)
        return wait_has_applied(w, status, node);
    w->since_us = 0;
    return wait_for(w, hint, w->name, node->reason[0] ? node->reason : node->state);
}

/* Connects if necessary, because the node may be restarting. Returns an exit code; with
 * CLI_EXIT_OK the reply has the answer. */
static int wait_ask(struct cli_command *command, struct wait *w, struct cli_reply *ret_reply)
{
    const Admin__GetClusterStatusRequest request = ADMIN__GET_CLUSTER_STATUS_REQUEST__INIT;

    if (!command->client)
        command->client =
            cli_client_open(&command->where, &ret_reply->message, &ret_reply->hint);
    if (command->client) {
        cli_client_reply_done(ret_reply);
        if (w->order)
            (void)CLI_TRY(command->client, NodeService_Order, w->order, ret_reply);
        else
            (void)CLI_TRY(command->client, ClusterService_GetStatus, &request, ret_reply);
        /* A repeated order is refused if the first one has had its effect. */
        if (ret_reply->status == RPC_STATUS_OK ||
            (w->order && w->is_order_in_doubt &&
             ret_reply->status == RPC_STATUS_FAILED_PRECONDITION))
            return CLI_EXIT_OK;
        w->is_order_in_doubt = true;
    }
    w->since_us = 0;
    (void)wait_for(w, strbuf_span(&ret_reply->hint).ptr, "",
                   strbuf_span(&ret_reply->message).ptr);
    if (command->client && ret_reply->status != RPC_STATUS_UNAVAILABLE &&
        ret_reply->status != RPC_STATUS_DEADLINE_EXCEEDED)
        return CLI_EXIT_REFUSED;
    cli_client_free(STEAL(command->client));
    return CLI_EXIT_UNREACHABLE;
}

static void wait_report_timeout(const struct cli_command *command, const struct wait *w,
                                struct cli_reply *reply)
{
    cli_client_reply_done(reply);
    reply->status = RPC_STATUS_DEADLINE_EXCEEDED;
    strbuf_printf(&reply->message, "not ready after %u s: %s",
                  (unsigned)(command->where.timeout_ms / 1000), w->why);
    strbuf_add_text(&reply->hint, w->hint);
    cli_command_report(command, reply);
}

static int wait_until(struct cli_command *command, struct wait *w,
                      bool (*is_over)(struct wait *w, const cluster_status *status),
                      const char *success)
{
    const uint64_t end_ms = monoclock_ms() + command->where.timeout_ms;
    const struct timespec pause = {.tv_nsec = WAIT_LOOK_MS * 1000000L};

    for (;; (void)nanosleep(&pause, NULL)) {
        CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};
        const int exit_code = wait_ask(command, w, &reply);
        if (exit_code == CLI_EXIT_OK && STEAL(w->order))
            continue;
        if (exit_code == CLI_EXIT_OK && is_over(w, (const void *)reply.answer)) {
            if (!cli_command_print(command, reply.answer))
                (void)printf("%s%s\n", w->name ? w->name : "", success);
            return CLI_EXIT_OK;
        }
        if (exit_code == CLI_EXIT_REFUSED) {
            cli_command_report(command, &reply);
            return exit_code;
        }
        if (monoclock_ms() >= end_ms) {
            wait_report_timeout(command, w, &reply);
            return exit_code == CLI_EXIT_OK ? CLI_EXIT_DEGRADED : exit_code;
        }
    }
}

/* The verb `cluster wait`, which connects by itself. */
static int cli_cluster_wait(struct cli_command *command)
{
    struct wait w = {.name = NULL};
    int exit_code = cli_command_find_node(command);
    if (exit_code < 0)
        exit_code = wait_until(command, &w, wait_is_settled,
                               "all nodes are up and have caught up, and none is drained");
    cli_client_free(STEAL(command->client));
    return exit_code;
}

int cli_node_fallback(struct cli_command *command)
{
    Admin__OrderNodeRequest order = ADMIN__ORDER_NODE_REQUEST__INIT;
    struct wait w = {.name = command->args[0], .order = &order};

    order.name = UNCONST(command->args[0]);
    order.order = ADMIN__ORDER_NODE_REQUEST__ORDER__FALLBACK;
    return wait_until(command, &w, wait_is_serving, " serves its users again");
}

static const struct cli_verb wait_verbs[] = {
    {"cluster", "wait", "[--timeout SECONDS]",
     "Wait until the next node may be restarted; exit 4 if it may not.", CLI_OPTION_OFFLINE, 0,
     0, .run = cli_cluster_wait},
};

const struct cli_verb_table cli_wait_verbs = CLI_VERBS(wait_verbs);
