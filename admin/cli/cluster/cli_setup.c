/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_setup.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "admin/cli/cluster/cli_cluster.h"
#include "admin/cli/cluster/cli_install.h"
#include "admin/cli/cluster/cli_node.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/auth/address.h"
#include "proto/auth/saslprep.h"
#include "proto/config/setting_history.h"
#include "proto/http/url_place.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_status.h"

#define SETUP_LABEL "abcdefghijklmnopqrstuvwxyz0123456789-"

enum { SETUP_HOST_MAX = 253, SETUP_NAME_SIZE = 64 };

struct setup {
    struct cli_command *command;
    struct cli_install node;
    const char *admin, *join;
    bool is_recommended; /* otherwise the cluster starts with the defaults that an upgrade keeps
                          */
    bool is_empty;       /* the node is prepared for a restore */
    bool is_running;     /* something else has configured and started the node */
    bool has_users;      /* with is_running: the cluster is in use, and stays as it is */
    char host[SETUP_HOST_MAX + 1], name[SETUP_NAME_SIZE];
    struct address_part domain;
    struct strbuf public_url;       /* empty: none */
    char secret[CLI_PASSWORD_SIZE]; /* the admin's password, or the join token */
};

/* ---- The command line ------------------------------------------------------------------- */

/* Returns NULL or what is wrong. */
static const char *setup_read_names(struct setup *s)
{
    const char *given = s->command->args[0], *name = cli_command_flag(s->command, "name");
    const size_t size = strlen(given);

    for (size_t i = 0; i < size && i < SETUP_HOST_MAX; i++)
        s->host[i] = (char)tolower((unsigned char)given[i]);
    if (size == 0 || strspn(s->host, SETUP_LABEL ".:") != size)
        return "HOST is not a host name or an IP address";
    if (s->host[size - 1] == '.')
        s->host[size - 1] = '\0';
    if (!name && (strchr(s->host, ':') || strspn(s->host, "0123456789.") == size))
        return "a node with an IP address needs --name";
    const size_t length = name ? strlen(name) : strcspn(s->host, ".");
    name = name ? name : s->host;
    if (length == 0 || length >= SETUP_NAME_SIZE || strspn(name, SETUP_LABEL) != length ||
        name[0] == '-')
        return "a node's name has up to 63 of a-z, 0-9 and '-'";
    memcpy(s->name, name, length);
    if (s->node.beside && strcmp(s->node.beside, s->name) == 0)
        return "the witness needs a name of its own: give --name";
    return NULL;
}

static const char *setup_find_conflict(const struct setup *s)
{
    const struct cli_command *command = s->command;

    if (s->is_running &&
        (!command->domain || !s->admin || s->node.site || s->node.listen || !s->node.is_secure))
        return "--running needs --domain and --admin, and changes no node file";
    if (s->is_empty && (s->join || command->domain || s->admin))
        return "a node that is restored gets its domain and its users from the backup";
    if (s->join && (command->domain || s->admin))
        return "a node that joins gets its domain and its users from the cluster";
    if (s->node.is_witness && s->node.public_port)
        return "a witness does not serve the public URL";
    if (s->node.defers_upgrade && !s->join)
        return "--defer-upgrade needs --join";
    if (s->node.beside && !s->node.is_witness)
        return "--beside needs --witness";
    if (!s->join && (command->token || s->node.is_witness))
        return "--token and --witness need --join";
    if (!s->join && !s->is_empty && (!command->domain || !s->admin))
        return "give --domain and --admin for a new cluster, or --join, or --for-restore";
    return NULL;
}

static bool setup_read_public_url(struct setup *s)
{
    const char *url = cli_command_flag(s->command, "public-url");
    struct url_place place = {0};

    if (url && (url_place_origin(span_text(url), &s->public_url) != NULL ||
                !url_place_parse(strbuf_span(&s->public_url), 0, &place)))
        return false;
    s->node.public_port = place.port;
    return true;
}

/* An option that is true by default. Returns 1, 0, or -1 for another word. */
static int setup_read_switch(const struct cli_command *command, const char *name)
{
    const char *value = cli_command_flag(command, name);

    return value ? object_value_boolean(span_text(value)) : 1;
}

static const char *setup_read_options(struct setup *s)
{
    const struct cli_command *command = s->command;
    struct span domain;

    const int is_secure = setup_read_switch(command, "secure");
    const int is_recommended = setup_read_switch(command, "recommended");
    if (is_secure < 0 || is_recommended < 0)
        return is_secure < 0 ? "--secure is true or false" : "--recommended is true or false";
    s->is_recommended = is_recommended == 1;
    s->admin = cli_command_flag(command, "admin");
    s->join = cli_command_flag(command, "join");
    s->is_empty = cli_command_flag(command, "for-restore") != NULL;
    s->is_running = cli_command_flag(command, "running") != NULL;
    s->node = (struct cli_install){
        .host = s->host,
        .name = s->name,
        .site = cli_command_flag(command, "site"),
        .beside = cli_command_flag(command, "beside"),
        .listen = cli_command_flag(command, "listen"),
        .cert_file = cli_command_flag(command, "cert"),
        .key_file = cli_command_flag(command, "key"),
        .is_witness = cli_command_flag(command, "witness") != NULL,
        .is_telephony = cli_command_flag(command, "telephony") != NULL,
        .defers_upgrade = cli_command_flag(command, "defer-upgrade") != NULL,
        .is_secure = is_secure == 1,
        .is_console_local = cli_command_flag(command, "local-console") != NULL};
    if (s->node.site &&
        (strlen(s->node.site) >= SETUP_NAME_SIZE ||
         s->node.site[strspn(s->node.site, SETUP_LABEL "ABCDEFGHIJKLMNOPQRSTUVWXYZ_.")]))
        return "a site's name has up to 63 of a-z, A-Z, 0-9, '-', '_' and '.'";
    struct in6_addr literal;
    if (s->node.listen && inet_pton(strchr(s->node.listen, ':') ? AF_INET6 : AF_INET,
                                    s->node.listen, &literal) != 1)
        return "--listen is not an IP address";
    if (s->node.beside && (strlen(s->node.beside) >= SETUP_NAME_SIZE ||
                           s->node.beside[strspn(s->node.beside, SETUP_LABEL)]))
        return "--beside is not a node's name";
    if (!s->node.cert_file != !s->node.key_file || (!s->node.cert_file && !s->node.beside))
        return "--cert and --key are required";
    if (!setup_read_public_url(s))
        return "--public-url must be https://HOST or https://HOST:PORT";
    const char *conflict = setup_find_conflict(s);
    if (conflict)
        return conflict;
    if (command->domain && address_domain(span_text(command->domain), &s->domain, &domain) < 0)
        return "--domain is not a domain";
    if (command->format == CLI_JSON || command->format == CLI_YAML)
        return "setup has only text output";
    return setup_read_names(s);
}

static int setup_read_secret(struct setup *s)
{
    const char *token = s->command->token;

    if (s->is_empty)
        return CLI_EXIT_OK;
    if (!s->join)
        return cli_command_password(s->command, s->admin, s->secret);
    if (token && strcmp(token, "-") != 0) {
        (void)snprintf(s->secret, sizeof(s->secret), "%s", token);
        return CLI_EXIT_OK;
    }
    if (cli_command_read_secret("Token (from presencectl node token; not shown): ", s->secret,
                                sizeof(s->secret)) &&
        s->secret[0])
        return CLI_EXIT_OK;
    cli_output_error("create one on a node of the cluster: presencectl node token",
                     "the token is missing");
    return CLI_EXIT_USAGE;
}

/* ---- The cluster ------------------------------------------------------------------------ */

/* Replaces any earlier connection. Returns an exit code. */
static int setup_connect(struct cli_command *command)
{
    CLEANUP(strbuf_done) struct strbuf why = {0}, hint = {0};

    cli_client_free(command->client);
    command->client = cli_client_open(&command->where, &why, &hint);
    if (command->client)
        return CLI_EXIT_OK;
    cli_output_error(hint.data, "%s", strbuf_span(&why).ptr);
    return CLI_EXIT_UNREACHABLE;
}

/* Returns an exit code. */
static int setup_call(const struct setup *s, const struct rpc_signature *method,
                      const ProtobufCMessage *request)
{
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};

    (void)cli_client_call(s->command->client, method, request, &reply);
    if (reply.status == RPC_STATUS_OK)
        return CLI_EXIT_OK;
    cli_output_error(reply.hint.size ? reply.hint.data : "correct it and repeat this command",
                     "%s", strbuf_span(&reply.message).ptr);
    return CLI_EXIT_REFUSED;
}

/* The cluster applies password.admin_length_min only to an account that has a role already.
 * Returns an exit code. */
static int setup_check_password(const struct setup *s)
{
    Admin__GetSettingRequest request = ADMIN__GET_SETTING_REQUEST__INIT;
    struct saslprep_text prepared;
    size_t length = 0;

    request.name = UNCONST("password.admin_length_min");
    Admin__Setting *least = CLI_CALL(s->command, SettingService_Get, &request);
    if (!least || saslprep_apply(span_text(s->secret), &prepared) < 0)
        return s->command->exit_code; /* the cluster names the password's fault */
    for (size_t i = 0; i < prepared.size; i++)
        length += ((unsigned char)prepared.bytes[i] & 0xc0U) != 0x80U;
    explicit_bzero(&prepared, sizeof(prepared));
    if (length >= strtoul(least->value, NULL, 10))
        return CLI_EXIT_OK;
    cli_output_error("repeat this command with another password",
                     "the password must have at least %s characters", least->value);
    return CLI_EXIT_REFUSED;
}

/* An earlier run may have created the user. */
static int setup_add_user(struct setup *s)
{
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};
    Admin__GetUserRequest known = ADMIN__GET_USER_REQUEST__INIT;
    Admin__CreateUserRequest user = ADMIN__CREATE_USER_REQUEST__INIT;

    known.user = user.user = UNCONST(s->admin);
    user.password = s->secret;
    (void)CLI_TRY(s->command->client, UserService_Get, &known, &reply);
    if (reply.status == RPC_STATUS_OK) {
        (void)printf("%s exists already, and keeps its password\n", s->admin);
        return CLI_EXIT_OK;
    }
    const int exit_code = setup_check_password(s);
    return exit_code != CLI_EXIT_OK ? exit_code
                                    : setup_call(s, CLI_REQUEST(UserService_Create, &user));
}

static int setup_add_admin(struct setup *s)
{
    Admin__SetUserRoleRequest role = ADMIN__SET_USER_ROLE_REQUEST__INIT;
    const int exit_code = setup_add_user(s);

    role.user = UNCONST(s->admin);
    role.role = UNCONST("admin");
    return exit_code != CLI_EXIT_OK ? exit_code
                                    : setup_call(s, CLI_REQUEST(UserService_SetRole, &role));
}

static void setup_add_url(const struct setup *s, const char *rest, struct strbuf *out)
{
    strbuf_printf(out, strchr(s->host, ':') ? "https://[%s]:%s" : "https://%s:%s", s->host,
                  rest);
}

static bool setup_is_set(const struct setup *s, const char *name)
{
    Admin__GetSettingRequest request = ADMIN__GET_SETTING_REQUEST__INIT;

    request.name = UNCONST(name);
    Admin__Setting *setting = CLI_CALL(s->command, SettingService_Get, &request);
    return setting && setting->is_set && setting->value[0];
}

static int setup_set(const struct setup *s, const char *name, const char *value)
{
    Admin__SetSettingRequest request = ADMIN__SET_SETTING_REQUEST__INIT;

    request.name = UNCONST(name);
    request.value = UNCONST(value);
    return setup_call(s, CLI_REQUEST(SettingService_Set, &request));
}

/* Links to uploaded files name the public URL or upload.DOMAIN, which any node serves. If the
 * certificate lacks that name, they name the sender's node until a public URL is set. */
static int setup_set_urls(const struct setup *s)
{
    CLEANUP(strbuf_done) struct strbuf shared = {0};

    if (s->public_url.size)
        return setup_set(s, "web.public_url", s->public_url.data);
    strbuf_printf(&shared, "upload.%s", s->domain.bytes);
    if (s->node.is_telephony || cli_install_covers(&s->node, shared.data) ||
        setup_is_set(s, "upload.url") || setup_is_set(s, "upload.node_links"))
        return CLI_EXIT_OK;
    (void)printf("the certificate does not cover %s, so upload.node_links is set\n",
                 shared.data);
    return setup_set(s, "upload.node_links", "true");
}

/* Whether the cluster has a user, other than the one whom an interrupted run has left without a
 * role. Returns an exit code. Unlike Count, List does not need the workers, which start later.
 */
static int setup_find_users(const struct setup *s, bool *ret_has_users)
{
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};
    const Admin__ListUsersRequest all = ADMIN__LIST_USERS_REQUEST__INIT;
    Admin__GetUserRequest own = ADMIN__GET_USER_REQUEST__INIT;
    Admin__ListUsersResponse *page = CLI_CALL(s->command, UserService_List, &all);

    *ret_has_users = page && page->n_users > 0;
    if (!page || page->n_users != 1)
        return s->command->exit_code;
    own.user = UNCONST(s->admin);
    const Admin__User *user = CLI_TRY(s->command->client, UserService_Get, &own, &reply);
    *ret_has_users = reply.status != RPC_STATUS_OK || user->role[0];
    return CLI_EXIT_OK;
}

/* A repeated setup keeps what an administrator has set since the first. */
static int setup_set_former_defaults(const struct setup *s)
{
    bool has_users = false;
    int exit_code = setup_find_users(s, &has_users);

    if (has_users)
        (void)printf("the cluster has users, so --recommended=false changes nothing\n");
    for (size_t n = 0; !has_users && exit_code == CLI_EXIT_OK && setting_history_at(n); n++) {
        const struct setting_history *row = setting_history_at(n);
        if (row->change == SETTING_HISTORY_KEPT && !setup_is_set(s, row->name))
            exit_code = setup_set(s, row->name, row->former);
    }
    return exit_code;
}

static int setup_enter_cluster(struct setup *s)
{
    struct cli_command *command = s->command;
    int exit_code = CLI_EXIT_OK;
    Admin__ClusterStatus *status = cli_cluster_ask(command);

    if (!status)
        return command->exit_code;
    if (status->is_initialised &&
        (s->join ? status->n_nodes < 2 : strcmp(status->domain, s->domain.bytes) != 0)) {
        cli_output_error("to discard it, stop the node and empty its data_dir",
                         "%s already has a cluster, for %s", s->name, status->domain);
        return CLI_EXIT_REFUSED;
    }
    if (status->is_initialised && s->is_running) {
        command->where.is_consistent = true; /* a node that has just joined lacks the users */
        exit_code = setup_connect(command);
        if (exit_code == CLI_EXIT_OK)
            exit_code = setup_find_users(s, &s->has_users);
        if (exit_code != CLI_EXIT_OK || s->has_users)
            return exit_code;
    }
    if (status->is_initialised) {
        (void)printf("%s is already a node of %s\n", s->name, status->domain);
        exit_code = s->join ? cli_node_wait_until_joined(command) : setup_set_urls(s);
    } else if (s->join) {
        command->args[0] = s->join;
        command->token = s->secret;
        exit_code = cli_node_join(command);
    } else {
        exit_code = cli_cluster_init(command);
        if (exit_code == CLI_EXIT_OK)
            exit_code = setup_set_urls(s);
    }
    if (exit_code == CLI_EXIT_OK && !s->join && !s->is_recommended)
        exit_code = setup_set_former_defaults(s);
    return exit_code != CLI_EXIT_OK || s->join ? exit_code : setup_add_admin(s);
}

static int setup_await_restore(const struct setup *s)
{
    Admin__ClusterStatus *status = cli_cluster_ask(s->command);

    if (!status)
        return s->command->exit_code;
    if (status->is_initialised) {
        cli_output_error("to discard it, stop the node and empty its data_dir",
                         "%s already has a cluster, for %s", s->name, status->domain);
        return CLI_EXIT_REFUSED;
    }
    (void)printf("%s is running and empty.\nNext: presencectl cluster restore BACKUP\n",
                 s->name);
    return CLI_EXIT_OK;
}

static void setup_describe_witness(const struct setup *s)
{
    const Admin__ListNodesRequest request = ADMIN__LIST_NODES_REQUEST__INIT;
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};
    const Admin__ListNodesResponse *all =
        CLI_TRY(s->command->client, NodeService_List, &request, &reply);

    (void)printf("presencectl still addresses %s; for %s, add --socket %s\n", s->node.beside,
                 s->name, s->command->socket);
    for (size_t i = 0; reply.status == RPC_STATUS_OK && i < all->n_nodes; i++)
        if (strcmp(all->nodes[i]->name, s->node.beside) == 0)
            (void)printf(
                "warning: this cluster has a node %s; if that is the one on this machine, its "
                "failure costs two votes\n",
                s->node.beside);
}

static void setup_print_next_steps(const struct setup *s)
{
    CLEANUP(strbuf_done) struct strbuf console = {0}, chat = {0};

    setup_add_url(s, "9443/", &console);
    if (s->public_url.size && !s->join)
        strbuf_printf(&chat, "%s/chat/", s->public_url.data);
    else
        setup_add_url(s, "5443/chat/", &chat);
    if (s->has_users)
        (void)printf("the cluster has users already, so nothing was changed\n");
    if (s->node.is_witness || s->has_users)
        return;
    (void)printf("Console:  %s",
                 s->node.is_console_local ? "https://127.0.0.1:9443/" : console.data);
    (void)printf(s->admin ? " (log in as %s)\n" : "%s\n", s->admin ? s->admin : "");
    if (!s->node.is_telephony)
        (void)printf("Web chat: %s\n", chat.data);
    if (!s->join && !s->node.is_telephony && !cli_install_covers(&s->node, s->domain.bytes))
        (void)printf("warning: the certificate does not cover %s; XMPP clients other than the "
                     "web chat will refuse it\n",
                     s->domain.bytes);
    (void)printf("Next: presencectl dns prints the DNS records, and presencectl check what is "
                 "still missing.\n");
}

static int setup_start_node(struct setup *s)
{
    struct cli_command *command = s->command;

    int exit_code = cli_install_check(&s->node);
    if (exit_code == CLI_EXIT_OK && geteuid() != 0) {
        cli_output_error("use sudo", "setup must run as root");
        exit_code = CLI_EXIT_REFUSED;
    }
    if (exit_code == CLI_EXIT_OK)
        exit_code = setup_read_secret(s);
    if (exit_code == CLI_EXIT_OK)
        exit_code = cli_install_run(&s->node);
    cli_install_socket(&s->node, command->socket, sizeof(command->socket));
    command->where.socket = command->socket;
    return exit_code;
}

static int setup_find_node(struct setup *s)
{
    const int exit_code = cli_command_find_node(s->command);

    return exit_code >= 0 ? exit_code : setup_read_secret(s);
}

static int setup_run_steps(struct setup *s)
{
    struct cli_command *command = s->command;
    int exit_code = s->is_running ? setup_find_node(s) : setup_start_node(s);

    if (exit_code == CLI_EXIT_OK)
        exit_code = setup_connect(command);
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    exit_code = s->is_empty ? setup_await_restore(s) : setup_enter_cluster(s);
    if (exit_code == CLI_EXIT_OK && s->node.beside)
        setup_describe_witness(s);
    cli_client_free(STEAL(command->client));
    if (exit_code == CLI_EXIT_OK && !s->is_empty)
        setup_print_next_steps(s);
    return exit_code;
}

static int setup_run(struct cli_command *command)
{
    struct setup s = {.command = command};
    const char *wrong = setup_read_options(&s);

    if (wrong)
        cli_output_error("presencectl setup --help", "%s", wrong);
    const int exit_code = wrong ? CLI_EXIT_USAGE : setup_run_steps(&s);
    strbuf_done(&s.public_url);
    explicit_bzero(s.secret, sizeof(s.secret));
    command->token = NULL;
    return exit_code;
}

static const struct cli_flag setup_flags[] = {
    {"cert", "FILE", "The node's certificate and its chain, PEM. It must cover HOST.", NULL},
    {"key", "FILE", "Its private key, PEM.", NULL},
    {"admin", "USER", "With --domain: the first administrator; asks for a password.", NULL},
    {"join", "HOST[:PORT]", "Join this node's cluster; asks for a token unless --token.", NULL},
    {"defer-upgrade", NULL, "With --join: keep the command level of a trial upgrade.", NULL},
    {"for-restore", NULL, "Leave the node empty, for cluster restore.", NULL},
    {"running", NULL, "The node runs already; set up its cluster unless that has users.", NULL},
    {"secure", CLI_FLAG_BOOLEAN, "With false, the node also accepts SIP without TLS.", NULL},
    {"recommended", CLI_FLAG_BOOLEAN,
     "With false, a new cluster has no automatic contacts or temporary presence, and anonymous "
     "rooms.",
     NULL},
    {"public-url", "URL", "Listen on this URL's port; with --domain, also set web.public_url.",
     NULL},
    {"name", "NAME", "The node's name; default: the first label of HOST.", NULL},
    {"site", "SITE", "The node's data centre or availability zone.", NULL},
    {"witness", NULL, "The node votes but serves no clients.", NULL},
    {"beside", "NODE",
     "The witness shares this node's machine and, without --cert, its certificate.", NULL},
    {"telephony", NULL, "The node belongs to a telephony cluster.", NULL},
    {"listen", "ADDRESS", "Bind this IP address, and only advertise HOST; :: is every address.",
     NULL},
    {"local-console", NULL, "Serve the console and the admin API on loopback only.", NULL},
    {0},
};

static const struct cli_verb setup_verb_rows[] = {
    {"setup", "",
     "HOST --cert FILE --key FILE (--domain DOMAIN --admin USER | --join HOST | --for-restore)",
     "Configure and start a node on this machine, and create or join a cluster.",
     CLI_OPTION_OFFLINE | CLI_OPTION_DOMAIN | CLI_OPTION_TOKEN | CLI_OPTION_PASSWORD_STDIN, 1,
     1, .run = setup_run, .flags = setup_flags},
};

const struct cli_verb_table cli_setup_verbs = CLI_VERBS(setup_verb_rows);
