/* SPDX-License-Identifier: Apache-2.0 */
/* presenced: the daemon. Reads its command line and node.yaml, runs the node, and exits with a
 * status from which the supervisor decides whether to restart it (presenced(8)). */
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "admin/admin_methods.h"
#include "admin/http/rest_openapi.h"
#include "base/sys/build_version.h"
#include "base/sys/faults.h"
#include "base/sys/fd_budget.h"
#include "base/sys/log.h"
#include "base/sys/log_output.h"
#include "base/util/allocator.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/macros.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/node_keys.h"
#include "node/node_preflight.h"
#include "node/node_recovery.h"
#include "node/node_rejoin.h"
#include "node/node_salvage.h"
#include "node/presence_node.h"
#include "replication/applying.h"

enum main_verb {
    MAIN_RUN,
    MAIN_CHECK,
    MAIN_PRINT,
    MAIN_RECOVER,
    MAIN_SALVAGE,
    MAIN_VERIFY,
    MAIN_MOVE
};

static const char usage[] =
    "usage: presenced --config FILE          run the node\n"
    "       presenced --check-config FILE    check a configuration and exit\n"
    "       presenced --print-config FILE    print the effective configuration and exit\n"
    "       presenced --recover-lost-majority FILE [--before ENTRY] [--confirm DOMAIN]\n"
    "                                        continue alone after the quorum is lost\n"
    "       presenced --salvage FILE         keep the readable rows of a damaged last copy\n"
    "       presenced --confirm-move FILE    let a node with an old log join from a new "
    "address\n"
    "       presenced --verify-table TABLE   verify the checksums of one .sst file\n"
    "       presenced --print-openapi        print the admin API's OpenAPI document\n"
    "       presenced --version | --help\n\n"
    "exit status: 0 stopped, 1 cannot start (port, permission), 2 configuration,\n"
    "3 store damaged or of another node (do not restart), 4 store write failed (restart)\n";

/* Each connection takes a file descriptor, so raise the soft limit to the hard limit. */
static void raise_file_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        fd_budget_set((unsigned)MIN(limit.rlim_cur, (rlim_t)INT32_MAX));
}

static void free_config(struct node_config **config)
{
    node_config_free(*config);
}

/* Tests inject faults through an environment variable (base/sys/faults.h). */
static int arm_faults(void)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const char *text = getenv("PRESENCED_FAULTS");
    if (!text)
        return 0;
    const int rc = faults_arm_text(text, &why);
    if (rc < 0)
        (void)fprintf(stderr, "PRESENCED_FAULTS: %s\n", why.data);
    else
        log_warn("node: fault injection is enabled", LOG_STR("faults", text));
    return rc;
}

static int main_check(const struct node_config *config)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const bool has_files = node_preflight_files(config, &text);
    const bool has_machine = node_preflight_machine(config, &text);
    (void)fputs(strbuf_span(&text).ptr, stderr);
    if (!has_files || !has_machine)
        return PRESENCE_NODE_EXIT_CONFIG;
    (void)printf("%s: ok\n", config->file);
    return PRESENCE_NODE_EXIT_STOPPED;
}

static int main_print_openapi(void)
{
    CLEANUP(arena_done) struct arena methods = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const struct rpc_table table = admin_methods_table(&methods);
    rest_openapi_write(&table, &text);
    if (fputs(text.data, stdout) != EOF && fflush(stdout) == 0)
        return PRESENCE_NODE_EXIT_STOPPED;
    perror("presenced: standard output");
    return PRESENCE_NODE_EXIT_CANNOT_START;
}

/* confirmed: the domain that --confirm names, or NULL. */
static int read_and_run(enum main_verb verb, const char *file, const char *confirmed,
                        uint64_t before)
{
    CLEANUP(free_config) struct node_config *config = NULL;
    CLEANUP(strbuf_done) struct strbuf text = {0};

    const int rc = node_config_read(file, &config, &text);
    if (rc < 0) {
        (void)fputs(strbuf_span(&text).ptr, stderr);
        return rc == ERR_TIMEOUT && verb == MAIN_RUN ? PRESENCE_NODE_EXIT_CANNOT_START
                                                     : PRESENCE_NODE_EXIT_CONFIG;
    }
    if (verb == MAIN_CHECK)
        return main_check(config);
    if (verb == MAIN_PRINT) {
        node_keys_print(config, &text);
        (void)fputs(strbuf_span(&text).ptr, stdout);
        return PRESENCE_NODE_EXIT_STOPPED;
    }
    applying_report_crashes();
    if (verb == MAIN_RECOVER)
        return node_recovery_run(config, confirmed, before);
    if (verb == MAIN_SALVAGE)
        return node_salvage_run(config);
    if (verb == MAIN_MOVE)
        return node_rejoin_confirm(config);
    if (!node_preflight_files(config, &text)) {
        (void)fputs(text.data, stderr);
        return PRESENCE_NODE_EXIT_CONFIG;
    }
    if (arm_faults() < 0)
        return PRESENCE_NODE_EXIT_CONFIG;
    raise_file_limit();
    (void)allocator_tune();
    (void)signal(SIGPIPE, SIG_IGN); /* survive a closed log pipe */
    log_set_priorities(log_output_is_journal());
    log_output_start();
    const int status = presence_node_run(config, build_version);
    log_output_stop();
    return status;
}

int main(int argc, char **argv)
{
    static const struct option options[] = {
        {"config", required_argument, NULL, 'c'},
        {"check-config", required_argument, NULL, 't'},
        {"print-config", required_argument, NULL, 'p'},
        {"recover-lost-majority", required_argument, NULL, 'R'},
        {"salvage", required_argument, NULL, 'S'},
        {"verify-table", required_argument, NULL, 'T'},
        {"confirm-move", required_argument, NULL, 'M'},
        {"before", required_argument, NULL, 'B'},
        {"confirm", required_argument, NULL, 'C'},
        {"print-openapi", no_argument, NULL, 'O'},
        {"version", no_argument, NULL, 'V'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0}};
    static const char letters[] = "ctpRSTM"; /* in the order of enum main_verb */
    const char *file = NULL, *confirmed = NULL;
    enum main_verb verb = MAIN_RUN;
    uint64_t before = 0;

    for (int opt; (opt = getopt_long(argc, argv, "c:t:p:Vh", options, NULL)) != -1;) {
        switch (opt) {
        case 'c':
        case 't':
        case 'p':
        case 'R':
        case 'S':
        case 'T':
        case 'M':
            verb = (enum main_verb)(strchr(letters, opt) - letters);
            file = optarg;
            break;
        case 'B':
            if (decimal_u64(span_text(optarg), &before) == 0 && before > 0)
                break;
            (void)fputs("presenced: --before needs the index of a log entry\n", stderr);
            return PRESENCE_NODE_EXIT_CONFIG;
        case 'C':
            confirmed = optarg;
            break;
        case 'O':
            return main_print_openapi();
        case 'V':
            (void)printf("presenced %s\n", build_version);
            return PRESENCE_NODE_EXIT_STOPPED;
        case 'h':
            (void)fputs(usage, stdout);
            return PRESENCE_NODE_EXIT_STOPPED;
        default:
            (void)fputs(usage, stderr);
            return PRESENCE_NODE_EXIT_CONFIG;
        }
    }
    if (!file || optind != argc || ((confirmed || before) && verb != MAIN_RECOVER)) {
        (void)fputs(usage, stderr);
        return PRESENCE_NODE_EXIT_CONFIG;
    }
    return verb == MAIN_VERIFY ? node_salvage_verify_table(file)
                               : read_and_run(verb, file, confirmed, before);
}
