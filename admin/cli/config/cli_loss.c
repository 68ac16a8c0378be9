/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/config/cli_loss.h"

#include "admin/cli/core/cli_retention.h"
#include "base/util/cleanup.h"

void cli_loss_add_setting(struct cli_loss *loss, struct cli_command *command, const char *name,
                          const char *value)
{
    CLEANUP(strbuf_done) struct strbuf size = {0};

    cli_retention_size(command, name, value, &size);
    if (size.size > 0)
        strbuf_printf(&loss->text, "%s: setting %s: %s\n", loss->node, name, size.data);
}

void cli_loss_add_removal(struct cli_loss *loss, const char *noun, const char *name)
{
    strbuf_printf(&loss->text, "%s: %s %s is removed%s\n", loss->node, noun, name,
                  strcmp(noun, "oauthclient") == 0 ? ", and its tokens end permanently" : "");
}

int cli_loss_confirm(struct cli_loss *loss, const struct cli_command *command, bool may_ask)
{
    for (struct span rest = strbuf_span(&loss->text); rest.size > 0;) {
        const struct span line = span_first(rest, span_index(rest, '\n'));
        cli_output_error(NULL, "warning: %.*s", SPAN_ARG(line));
        rest = span_from(rest, line.size + 1);
    }
    return may_ask && loss->text.size > 0
               ? cli_command_ask(command, "the file removes what is listed above")
               : CLI_EXIT_OK;
}

void cli_loss_done(struct cli_loss *loss)
{
    strbuf_done(&loss->text);
}
