/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/diagnosis/cli_check.h"

#include <stdio.h>
#include <string.h>

#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/check_family.h"

#define PASS ADMIN__FINDING__STATE__PASS
#define WARN ADMIN__FINDING__STATE__WARN
#define FAIL ADMIN__FINDING__STATE__FAIL

static const struct cli_flag cli_check_flags[] = {
    {"local", NULL, "Check only the node that answers.", NULL},
    {"only", "NODE", "Check only this node.", NULL},
    {"strict", NULL, "Also fail on notes about weak values.", NULL},
    {0},
};

/* Prints the families. */
static void cli_check_explain(void)
{
    (void)printf("Families:\n");
    for (size_t n = 0; check_family_at(n); n++)
        (void)printf("  %-12s %s\n", check_family_at(n)->name, check_family_at(n)->help);
    (void)printf("\n");
}

static const char *check_place(const Admin__Finding *finding)
{
    return finding->is_cluster_wide ? "cluster" : finding->node;
}

static const char *check_state(const Admin__Finding *finding)
{
    if (finding->state == PASS)
        return finding->is_note ? "note" : "ok";
    return finding->state == WARN ? "WARN" : "FAIL";
}

/* Prints one line per finding. Without -o wide, a passed finding is shown only if it is a note
 * or the first of its family. */
static void check_print(const struct cli_command *command,
                        const Admin__RunChecksResponse *answer)
{
    const char *family = "";
    int width = 0;
    for (size_t i = 0; i < answer->n_findings; i++)
        if ((int)strlen(check_place(answer->findings[i])) > width)
            width = (int)strlen(check_place(answer->findings[i]));
    for (size_t i = 0; i < answer->n_findings; i++) {
        const Admin__Finding *finding = answer->findings[i];
        const bool is_new = strcmp(family, finding->family) != 0;
        family = finding->family;
        if (finding->state == PASS && !finding->is_note && !is_new &&
            command->format != CLI_WIDE)
            continue;
        cli_output_line("%-11s %-5s %-*s  %s", is_new ? family : "", check_state(finding),
                        width, check_place(finding), finding->seen);
        if (finding->fix[0])
            cli_output_line("%*sfix: %s", 20 + width, "", finding->fix);
    }
}

static int cli_check_run(struct cli_command *command)
{
    Admin__RunChecksRequest request = ADMIN__RUN_CHECKS_REQUEST__INIT;
    request.families = UNCONST(command->args);
    request.n_families = command->arg_count;
    request.is_local = cli_command_flag(command, "local") != NULL;
    if (cli_command_flag(command, "only"))
        request.node = UNCONST(cli_command_flag(command, "only"));
    Admin__RunChecksResponse *answer = CLI_CALL(command, CheckService_Run, &request);
    if (!answer)
        return command->exit_code;
    const bool is_strict = cli_command_flag(command, "strict") != NULL;
    size_t counts[4] = {0}, note_count = 0;
    for (size_t i = 0; i < answer->n_findings; i++) {
        counts[(unsigned)answer->findings[i]->state & 3]++;
        const char *family = answer->findings[i]->family;
        note_count += answer->findings[i]->is_note &&
                      strcmp(family, CHECK_FAMILY_RECOMMENDED) != 0 &&
                      strcmp(family, CHECK_FAMILY_ROOMS) != 0 &&
                      strcmp(family, CHECK_FAMILY_DEPLOYMENT) != 0;
    }
    if (!cli_command_print(command, answer)) {
        check_print(command, answer);
        if (note_count > 0)
            (void)printf("Notes on weak values: %zu, which %s.\n", note_count,
                         is_strict ? "--strict does not accept" : "count only with --strict");
        if (counts[PASS] == answer->n_findings)
            (void)printf("All %zu checks passed.\n", answer->n_findings);
        else
            (void)printf("%zu checks: %zu passed, %zu warnings, %zu failed\n",
                         answer->n_findings, counts[PASS], counts[WARN], counts[FAIL]);
    }
    return counts[PASS] == answer->n_findings && !(is_strict && note_count > 0)
               ? CLI_EXIT_OK
               : CLI_EXIT_DEGRADED;
}

static const struct cli_verb check_verbs[] = {
    {"check", "", "[FAMILY...]", "Check every node; exit 4 if there is a problem.", 0, 0,
     CLI_ARGS_MAX, .run = cli_check_run, .flags = cli_check_flags,
     .explain = cli_check_explain},
};

const struct cli_verb_table cli_check_verbs = CLI_VERBS(check_verbs);
