/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cluster/cli_authority.h"

#include <poll.h>
#include <stdio.h>

#include "admin/cli/core/cli_time.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/authority.rpc.h"

enum { CA_POLL_MS = 200, CA_WAIT_S = 60 };

static Admin__AuthorityList *ca_fetch(struct cli_command *command)
{
    const Admin__ListAuthoritiesRequest request = ADMIN__LIST_AUTHORITIES_REQUEST__INIT;
    return CLI_CALL(command, AuthorityService_List, &request);
}

static const Admin__Authority *ca_find(const Admin__AuthorityList *list, const char *name)
{
    for (size_t i = 0; i < list->n_authorities; i++)
        if (strcmp(list->authorities[i]->name, name) == 0)
            return list->authorities[i];
    return NULL;
}

static const char *ca_awaited(const Admin__Authority *ca, struct strbuf *out)
{
    for (size_t i = 0; i < ca->n_waiting_for; i++)
        strbuf_printf(out, "%s%s", i ? ", " : "", ca->waiting_for[i]);
    return out->size ? out->data : "-";
}

static int ca_list(struct cli_command *command)
{
    static const char *const headers[] = {"CA", "STATE", "WAITING FOR", "SHA-256"};
    Admin__AuthorityList *list = ca_fetch(command);

    if (!list || cli_command_print(command, list))
        return command->exit_code;
    struct cli_table *table = cli_output_table(headers, COUNT_OF(headers));
    for (size_t i = 0; i < list->n_authorities; i++) {
        CLEANUP(strbuf_done) struct strbuf names = {0};
        const Admin__Authority *ca = list->authorities[i];
        cli_output_row(table, (const char *const[]){ca->name, ca->state, ca_awaited(ca, &names),
                                                    ca->fingerprint});
    }
    cli_output_print(table);
    return CLI_EXIT_OK;
}

static int ca_replace_one(struct cli_command *command, const char *name, uint64_t wait_s)
{
    Admin__ReplaceAuthorityRequest request = ADMIN__REPLACE_AUTHORITY_REQUEST__INIT;
    const uint64_t until_ms = monoclock_ms() + wait_s * 1000;

    request.name = UNCONST(name);
    (void)CLI_CALL(command, AuthorityService_Replace, &request);
    while (command->exit_code == CLI_EXIT_OK) {
        CLEANUP(strbuf_done) struct strbuf names = {0};
        Admin__AuthorityList *list = ca_fetch(command);
        const Admin__Authority *ca = list ? ca_find(list, name) : NULL;
        if (!ca || strcmp(ca->state, "current") == 0 || strcmp(ca->state, "outdated") == 0)
            break;
        if (monoclock_ms() >= until_ms) {
            cli_output_error(
                "it continues when they return or are removed; see presencectl "
                "ca list",
                "the previous %s CA is still trusted: its replacement waits for %s", name,
                ca->n_waiting_for ? ca_awaited(ca, &names) : "the leader");
            return CLI_EXIT_DEGRADED;
        }
        (void)poll(NULL, 0, CA_POLL_MS);
    }
    return command->exit_code;
}

/* The cluster's CA comes first: its holder could read the next peering key from the log. */
static int ca_replace(struct cli_command *command)
{
    const char *name = command->arg_count > 0 ? command->args[0] : NULL;
    uint64_t wait_s = 0;

    if (!cli_time_seconds(command, "wait", &wait_s))
        return CLI_EXIT_USAGE;
    wait_s = wait_s ? wait_s : CA_WAIT_S;
    Admin__AuthorityList *before = ca_fetch(command);
    if (!before)
        return command->exit_code;
    const bool has_second = !name && ca_find(before, "peering");
    int exit_code = ca_replace_one(command, name ? name : "cluster", wait_s);
    if (has_second && exit_code == CLI_EXIT_OK) {
        (void)fprintf(stderr, "the cluster CA is replaced\n");
        exit_code = ca_replace_one(command, "peering", wait_s);
    } else if (has_second && exit_code == CLI_EXIT_DEGRADED) {
        (void)fprintf(stderr, "afterwards run: presencectl ca replace peering\n");
    }
    if (exit_code != CLI_EXIT_OK)
        return exit_code;
    (void)fprintf(stderr, "make a new backup: earlier ones hold the previous keys\n");
    return ca_list(command);
}

static const struct cli_flag ca_replace_flags[] = {
    {"wait", "DURATION", .help = "How long to wait for each CA; default 60s."},
    {0},
};

static const struct cli_verb ca_verbs[] = {
    {"ca", "list", "", "List the cluster's own CAs, and what a replacement waits for.", 0, 0, 0,
     .run = ca_list},
    {"ca", "replace", "[cluster|peering] [--wait DURATION]",
     "Replace one CA or both, while clients stay connected.", 0, 0, 1, .run = ca_replace,
     .flags = ca_replace_flags},
};

const struct cli_verb_table cli_authority_verbs = CLI_VERBS(ca_verbs);
