/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/auth/cli_sso.h"

#include <poll.h>
#include <stdio.h>

#include "presenced/admin/v1/sso.rpc.h"

enum { SSO_POLL_MS = 250 };

static int sso_run_export(struct cli_command *command)
{
    Admin__ExportSsoMetadataRequest request = ADMIN__EXPORT_SSO_METADATA_REQUEST__INIT;
    const bool is_saml = strcmp(command->verb->word, "metadata") == 0;
    request.renew = cli_command_flag(command, "renew") != NULL;
    const int exit_code =
        request.renew ? cli_command_confirm(command, "replace the SAML", "key") : 0;
    if (exit_code)
        return exit_code;
    Admin__SsoMetadata *answer = CLI_CALL(command, SsoService_ExportMetadata, &request);
    if (!answer || cli_command_print(command, answer))
        return command->exit_code;
    if (is_saml)
        (void)puts(answer->metadata);
    else if (strcmp(command->verb->word, "logout-uris") == 0)
        for (size_t i = 0; i < answer->n_logout_uris; i++)
            (void)puts(answer->logout_uris[i]);
    else
        for (size_t i = 0; i < answer->n_redirect_uris; i++)
            (void)puts(answer->redirect_uris[i]);
    return command->exit_code;
}

static int sso_print_test(struct cli_command *command, const Admin__SsoTest *test)
{
    const bool has_passed = strcmp(test->state, "passed") == 0;
    if (!cli_command_print(command, test)) {
        for (struct span rest = span_text(test->attributes); rest.size > 0;
             rest = span_from(rest, span_index(rest, '\n') + 1))
            cli_output_line("  %.*s", (int)span_index(rest, '\n'), rest.ptr);
        if (has_passed)
            cli_output_line("passed: logged in as %s", test->user);
    }
    if (!has_passed)
        cli_output_error(NULL, "the test login failed: %s",
                         test->reason[0] ? test->reason : "nobody logged in within 10 minutes");
    return has_passed ? CLI_EXIT_OK : CLI_EXIT_REFUSED;
}

static int sso_run_test(struct cli_command *command)
{
    Admin__SsoTestRequest request = ADMIN__SSO_TEST_REQUEST__INIT;
    request.provider = UNCONST(command->args[0]);
    Admin__SsoTest *started = CLI_CALL(command, SsoService_StartTest, &request);
    if (!started)
        return command->exit_code;
    if (cli_command_flag(command, "no-wait")) {
        if (!cli_command_print(command, started))
            (void)puts(started->url);
        return command->exit_code;
    }
    (void)fprintf(stderr, "Open this in a browser and log in:\n%s\n", started->url);
    for (;; (void)poll(NULL, 0, SSO_POLL_MS)) {
        Admin__SsoTest *test = CLI_CALL(command, SsoService_GetTest, &request);
        if (!test)
            return command->exit_code;
        if (strcmp(test->state, "waiting") != 0)
            return sso_print_test(command, test);
    }
}

static int sso_run_lockouts(struct cli_command *command)
{
    static const char *const headers[] = {"USER", "LOSES"};
    Admin__ListLockoutsRequest request = ADMIN__LIST_LOCKOUTS_REQUEST__INIT;
    Admin__Lockouts *list = CLI_CALL(command, SsoService_ListLockouts, &request);
    if (!list || cli_command_print(command, list))
        return command->exit_code;
    struct cli_table *table = cli_output_table(headers, COUNT_OF(headers));
    for (size_t i = 0; i < list->n_users; i++)
        cli_output_row(table, (const char *[]){list->users[i]->user, list->users[i]->loses});
    cli_output_print(table);
    if (list->total > list->n_users)
        cli_output_error(NULL, "warning: the list is cut; %s", list->summary);
    return command->exit_code;
}

static const struct cli_flag sso_metadata_flags[] = {
    {"renew", .help = "Replace the key; logins fail until the provider has the new metadata."},
    {0},
};

static const struct cli_flag sso_test_flags[] = {
    {"no-wait", .help = "Only print the URL; idp list shows the result."},
    {0},
};

static const struct cli_verb sso_verbs[] = {
    {"idp", "test", "NAME [--no-wait]", "Try a login at an identity provider, in a browser.",
     .args_min = 1, .args_max = 1, .run = sso_run_test, .flags = sso_test_flags},
    {"sso", "metadata", "[--renew [--yes]]", "Print this cluster's SAML metadata.",
     CLI_OPTION_YES, .run = sso_run_export, .flags = sso_metadata_flags},
    {"sso", "lockouts", "", "List who loses a way to log in with single sign-on only.",
     .run = sso_run_lockouts},
    {"sso", "redirect-uris", "", "Print the redirect URIs for an OpenID Connect provider.",
     .run = sso_run_export},
    {"sso", "logout-uris", "", "Print the URIs for that provider's back-channel logout.",
     .run = sso_run_export},
};

const struct cli_verb_table cli_sso_verbs = CLI_VERBS(sso_verbs);
