/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_node.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "admin/cli/cluster/cli_cluster.h"
#include "admin/cli/core/cli_transport.h"
#include "base/sys/monoclock.h"
#include "base/sys/settings.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/rpc_status.h"
#include "replication/impairment.h"

enum {
    ADDRESSES_MAX = 8,
    TOKEN_LINE_SIZE = 256, /* a token has 87 characters */
    LOOK_MS = 200,
    STUCK_MS = 60000, /* report an error after this long without progress */
};

/* ---- node token ------------------------------------------------------------------------- */

struct token_options {
    uint64_t valid_ms;
};
static const struct settings_key token_keys[] = {
    SETTINGS_DURATION(struct token_options, valid_ms, "valid", "1h", "1s", "30d",
                      "How long a token is valid."),
};
static const struct settings_table token_table = {.keys = token_keys, .key_count = 1};

static int cli_node_token(struct cli_command *command)
{
    struct token_options options;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    settings_reset(&token_table, &options);
    if (command->valid && settings_set(&token_table, &options, SPAN("valid"),
                                       span_text(command->valid), &why) < 0) {
        cli_output_error("presencectl node token --valid 2h", "--valid: %s", why.data);
        return CLI_EXIT_USAGE;
    }
    Admin__CreateNodeTokenRequest request = ADMIN__CREATE_NODE_TOKEN_REQUEST__INIT;
    request.valid_seconds = options.valid_ms / 1000;
    Admin__NodeToken *answer = CLI_CALL(command, NodeService_CreateToken, &request);
    if (!answer || cli_command_print(command, answer))
        return command->exit_code;
    /* Only the token on standard output, for scripts. */
    char until[CLI_OUTPUT_CELL];
    (void)printf("%s\n", answer->token);
    (void)fflush(stdout);
    const char *address = answer->n_addresses ? answer->addresses[0] : "ADDRESS";
    (void)fprintf(stderr,
                  "The token admits one node and expires at %s. On the new machine:\n"
                  "  presencectl setup HOST --cert FILE --key FILE --join %s\n"
                  "Or, if the new node is already running:\n"
                  "  presencectl node join %s --token TOKEN\n",
                  cli_output_time(until, answer->expires_us), address, address);
    return CLI_EXIT_OK;
}

/* ---- node join -------------------------------------------------------------------------- */

struct join_place {
    char *addresses[ADDRESSES_MAX];
    char text[ADDRESSES_MAX][INET6_ADDRSTRLEN];
    size_t count;
    uint32_t port;
};

/* Resolves HOST[:PORT] locally, on the new node's machine. Returns 0 or an exit code. */
static int join_find(const char *where, struct join_place *ret_place)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_family = AF_UNSPEC};
    struct cli_transport_place place;
    struct addrinfo *found = NULL;
    cli_transport_split(where, "7500", &place);
    char *end = NULL;
    const unsigned long port = strtoul(place.port, &end, 10);
    if (port == 0 || port > UINT16_MAX || *end) {
        cli_output_error("the default is 7500; see listeners.link.port in node.yaml",
                         "\"%s\" is not a valid port", place.port);
        return CLI_EXIT_USAGE;
    }
    const int rc = getaddrinfo(place.host, NULL, &hints, &found);
    if (rc != 0) {
        cli_output_error("give the address of any node of the cluster", "cannot resolve %s: %s",
                         place.host, gai_strerror(rc));
        return CLI_EXIT_USAGE;
    }
    *ret_place = (struct join_place){.port = (uint32_t)port};
    for (const struct addrinfo *a = found; a && ret_place->count < ADDRESSES_MAX;
         a = a->ai_next) {
        char *text = ret_place->text[ret_place->count];
        if (getnameinfo(a->ai_addr, a->ai_addrlen, text, INET6_ADDRSTRLEN, NULL, 0,
                        NI_NUMERICHOST) == 0)
            ret_place->addresses[ret_place->count++] = text;
    }
    freeaddrinfo(found);
    return 0;
}

/* Any local user can read the command line, so "--token -" reads from standard input. */
static const char *join_token(const struct cli_command *command, char buffer[TOKEN_LINE_SIZE])
{
    if (!command->token || strcmp(command->token, "-") != 0)
        return command->token;
    return cli_command_read_secret("Token (not shown): ", buffer, TOKEN_LINE_SIZE) ? buffer
                                                                                   : "";
}

struct join_progress {
    char line[400]; /* as last shown */
    bool is_terminal;
    uint64_t moved_ms;
    uint64_t received; /* of a snapshot, at the last look */
};

static void progress_show(struct join_progress *p, const char *line)
{
    if (strcmp(p->line, line) == 0)
        return;
    p->moved_ms = monoclock_ms();
    (void)snprintf(p->line, sizeof(p->line), "%s", line);
    (void)fprintf(stderr, p->is_terminal ? "\r\033[K%s" : "%s\n", line);
}

static const Admin__NodeStatus *join_self(const Admin__ClusterStatus *status)
{
    for (size_t i = 0; i < status->n_nodes; i++)
        if (strcmp(status->nodes[i]->name, status->node_name) == 0)
            return status->nodes[i];
    return NULL;
}

/* The entries that the node lacks of those that the others last reported as committed. */
static uint64_t join_lag(const Admin__ClusterStatus *status, const Admin__NodeStatus *self)
{
    uint64_t commit_index = self->applied_index;
    for (size_t i = 0; i < status->n_nodes; i++)
        if (status->nodes[i] != self && status->nodes[i]->commit_index > commit_index)
            commit_index = status->nodes[i]->commit_index;
    return commit_index - self->applied_index;
}

/* The node is ready once it has caught up, is healthy and votes. It stays a standby, and is
 * ready as such, if the cluster already has an odd number of voters, at least three. */
static bool join_is_ready(const Admin__ClusterStatus *status, const Admin__NodeStatus *self)
{
    size_t voters = 0;
    for (size_t i = 0; i < status->n_nodes; i++)
        voters += strcmp(status->nodes[i]->vote, "voter") == 0;
    return status->is_initialised && join_lag(status, self) == 0 &&
           self->health == ADMIN__NODE_STATUS__HEALTH__OK &&
           (strcmp(self->vote, "voter") == 0 || (voters >= 3 && voters % 2 == 1));
}

/* Says so if the node is below the floor (level.h), where waiting does not help. */
static bool node_report_held_back(const Admin__NodeStatus *self)
{
    if (!self || !span_has_prefix(span_text(self->reason), SPAN(IMPAIRMENT_HELD_BACK_TEXT)))
        return false;
    cli_output_error(self->hint, "%s: %s", self->name, self->reason);
    return true;
}

static void join_describe(const Admin__ClusterStatus *status, const Admin__NodeStatus *self,
                          char line[400])
{
    const uint64_t lag = join_lag(status, self);
    /* Without data, the node is waiting for a snapshot, and the reason says so. */
    if (lag > 0 && status->is_initialised && !self->snapshot)
        (void)snprintf(line, 400, "catching up: %llu log entries remaining",
                       (unsigned long long)lag);
    else if (self->reason[0])
        (void)snprintf(line, 400, "%.300s", self->reason);
    else
        (void)snprintf(line, 400, "%s: caught up, waiting to become a voter",
                       status->node_name);
}

int cli_node_wait_until_joined(struct cli_command *command)
{
    struct join_progress progress = {.is_terminal = isatty(STDERR_FILENO) == 1,
                                     .moved_ms = monoclock_ms()};
    for (;;) {
        Admin__ClusterStatus *status = cli_cluster_ask(command);
        if (!status)
            return command->exit_code;
        const Admin__NodeStatus *self = join_self(status);
        if (self && join_is_ready(status, self)) {
            if (progress.is_terminal)
                (void)fputs("\r\033[K", stderr);
            if (!cli_command_print(command, status)) {
                (void)printf("%s is ready: %s, one of %zu nodes of %s\n", self->name,
                             self->vote, status->n_nodes, status->domain);
                cli_cluster_print_notes(status);
            }
            return CLI_EXIT_OK;
        }
        if (node_report_held_back(self))
            return CLI_EXIT_DEGRADED;
        if (self && self->snapshot && self->snapshot->received != progress.received) {
            progress.received =
                self->snapshot->received; /* the line may be the same for long */
            progress.moved_ms = monoclock_ms();
        }
        if (monoclock_ms() - progress.moved_ms > STUCK_MS) {
            if (progress.is_terminal)
                (void)fputc('\n', stderr);
            cli_output_error("presencectl cluster status",
                             "the node has joined but is not ready");
            return CLI_EXIT_DEGRADED;
        }
        char line[400] = "waiting for the cluster";
        if (self)
            join_describe(status, self, line);
        progress_show(&progress, line);
        const struct timespec pause = {.tv_nsec = LOOK_MS * 1000000L};
        (void)nanosleep(&pause, NULL);
    }
}

int cli_node_join(struct cli_command *command)
{
    char buffer[TOKEN_LINE_SIZE] = "";
    struct join_place place;
    const char *token = join_token(command, buffer);
    if (!token || !token[0]) {
        cli_output_error("create one on a node of the cluster: presencectl node token",
                         "the token is missing");
        return CLI_EXIT_USAGE;
    }
    const int exit_code = join_find(command->args[0], &place);
    if (exit_code != 0)
        return exit_code;
    Admin__JoinNodeRequest request = ADMIN__JOIN_NODE_REQUEST__INIT;
    request.addresses = place.addresses;
    request.n_addresses = place.count;
    request.port = place.port;
    request.token = UNCONST(token);
    Admin__JoinNodeResponse *answer = CLI_CALL(command, NodeService_Join, &request);
    explicit_bzero(buffer, sizeof(buffer));
    if (!answer)
        return command->exit_code;
    if (command->format == CLI_TABLE || command->format == CLI_WIDE)
        (void)fprintf(stderr, "%s was admitted to the cluster %s\n", answer->node_name,
                      answer->domain);
    return cli_node_wait_until_joined(command);
}

/* ---- node list, node remove ------------------------------------------------------------- */

static int cli_node_list(struct cli_command *command)
{
    const Admin__ListNodesRequest request = ADMIN__LIST_NODES_REQUEST__INIT;
    Admin__ListNodesResponse *answer = CLI_CALL(command, NodeService_List, &request);
    if (!answer || cli_command_print(command, answer))
        return command->exit_code;
    bool has_sites = false;
    for (size_t i = 0; i < answer->n_nodes; i++)
        has_sites = has_sites || answer->nodes[i]->site[0];
    const char *site = has_sites ? "SITE" : NULL, *vote = has_sites ? "VOTE" : NULL;
    const char *const headers[] = {"NODE",  "ROLE",    site,     vote,      ">PORT",
                                   "GROUP", "VERSION", "JOINED", ">STARTS", "ADDRESSES"};
    struct cli_table *table = cli_output_table(headers, COUNT_OF(headers));
    for (size_t i = 0; i < answer->n_nodes; i++) {
        const Admin__Node *node = answer->nodes[i];
        CLEANUP(strbuf_done) struct strbuf addresses = {0};
        char buffers[3][CLI_OUTPUT_CELL];
        for (size_t k = 0; k < node->n_addresses; k++)
            strbuf_printf(&addresses, "%s%s", k ? " " : "", node->addresses[k]);
        const char *cells[] = {
            node->name,
            node->role,
            node->site,
            node->vote,
            cli_output_number(buffers[0], node->port),
            node->group,
            node->version,
            cli_output_time(buffers[1], node->joined_us),
            cli_output_number(buffers[2], node->epoch),
            addresses.data ? addresses.data : "",
        };
        cli_output_row(table, cells);
    }
    cli_output_print(table);
    return CLI_EXIT_OK;
}

/* Repeats the request while the node's data is being copied, until the timeout. */
static const Admin__RemoveNodeResponse *
node_await_removal(struct cli_command *command, const Admin__RemoveNodeRequest *request,
                   struct cli_reply *reply)
{
    const uint64_t end_ms = monoclock_ms() + command->where.timeout_ms;
    for (bool is_first = true;; is_first = false) {
        const Admin__RemoveNodeResponse *answer =
            CLI_TRY(command->client, NodeService_Remove, request, reply);
        if (reply->status != RPC_STATUS_ABORTED || monoclock_ms() >= end_ms)
            return answer;
        if (is_first)
            cli_output_error(NULL, "waiting: %s", strbuf_span(&reply->message).ptr);
        cli_client_reply_done(reply);
        (void)nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
    }
}

static int cli_node_remove(struct cli_command *command)
{
    const char *name = command->args[0];
    Admin__RemoveNodeRequest request = ADMIN__REMOVE_NODE_REQUEST__INIT;
    request.name = UNCONST(command->args[0]);
    request.force = cli_command_flag(command, "force") != NULL;
    const int refused = cli_command_confirm_call(command, "remove node", name,
                                                 CLI_REQUEST(NodeService_Remove, &request));
    if (refused != 0)
        return refused;
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};
    const Admin__RemoveNodeResponse *answer = node_await_removal(command, &request, &reply);
    if (reply.status != RPC_STATUS_OK)
        return cli_command_fail(command, &reply);
    if (cli_command_print(command, answer))
        return CLI_EXIT_OK;
    (void)printf("node %s removed; its data_dir cannot be reused\n", name);
    return CLI_EXIT_OK;
}

static int cli_node_take_over(struct cli_command *command)
{
    const char *name = command->args[0];
    const int exit_code =
        cli_command_confirm(command, "continuing without the data of the node", name);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    Admin__TakeOverNodeRequest request = ADMIN__TAKE_OVER_NODE_REQUEST__INIT;
    request.name = UNCONST(name);
    request.is_off = true;
    Admin__TakeOverNodeResponse *answer = CLI_CALL(command, NodeService_TakeOver, &request);
    if (!answer)
        return command->exit_code;
    const Admin__ClusterStatus *status = cli_cluster_ask(command);
    if (status && node_report_held_back(join_self(status)))
        return CLI_EXIT_DEGRADED;
    if (!cli_command_print(command, answer))
        (void)printf("%s has full service; new data has one copy until %s runs, and has "
                     "joined again by itself\n",
                     answer->node_name, name);
    return command->exit_code;
}

/* ---- The verbs --------------------------------------------------------------------------- */

static const struct cli_flag node_remove_flags[] = {
    {"force", NULL, "Remove it even if it has the only copy of uploads or spooled messages.",
     NULL},
    {0}};

static const struct cli_verb node_verbs[] = {
    {"node", "token", "[--valid 1h]", "Create a join token for one new node.", CLI_OPTION_VALID,
     0, 0, .run = cli_node_token},
    {"node", "join", "ADDRESS[:PORT] --token TOKEN|-", "Join this new node to a cluster.",
     CLI_OPTION_TOKEN, 1, 1, .run = cli_node_join},
    {"node", "list", "", "List the nodes of the cluster.", 0, 0, 0, .run = cli_node_list},
    {"node", "remove", "NAME [--force] [--yes]", "Remove a node permanently.", CLI_OPTION_YES,
     1, 1, .run = cli_node_remove, .flags = node_remove_flags},
    {"node", "takeover", "PARTNER [--yes]",
     "Give this node of a pair full service while its partner is off.", CLI_OPTION_YES, 1, 1,
     .run = cli_node_take_over},
};

const struct cli_verb_table cli_node_verbs = CLI_VERBS(node_verbs);
