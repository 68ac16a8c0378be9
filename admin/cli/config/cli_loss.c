/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/config/cli_loss.h"

#include "admin/cli/core/cli_retention.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/ldap.rpc.h"
#include "proto/rpc/rpc_status.h"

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

static bool loss_changes_search(const Admin__LdapDirectoryRequest *request)
{
    for (size_t i = 0; i < request->n_fields; i++)
        if (strstr(request->fields[i], "filter") || strstr(request->fields[i], "search_base"))
            return true;
    return false;
}

void cli_loss_add_change(struct cli_loss *loss, const struct object_kind *kind,
                         const void *request, bool is_new)
{
    const Admin__LdapFilterRequest *filter = request;

    if (kind->request == &admin__ldap_directory_request__descriptor && !is_new &&
        loss_changes_search(request))
        strbuf_add(&loss->directories, span_of((const void *)&request, sizeof(void *)));
    else if (kind->request == &admin__ldap_filter_request__descriptor)
        strbuf_add(&loss->filters, span_of((const void *)&filter->object, sizeof(void *)));
}

/* An error is left to the change itself. */
void cli_loss_end_cluster(struct cli_loss *loss, struct cli_command *command)
{
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};
    Admin__LdapChangeRequest request = ADMIN__LDAP_CHANGE_REQUEST__INIT;

    request.directories = (void *)loss->directories.data;
    request.n_directories = loss->directories.size / sizeof(void *);
    request.filters = (void *)loss->filters.data;
    request.n_filters = loss->filters.size / sizeof(void *);
    const Admin__LdapChangePreview *preview =
        request.n_directories + request.n_filters > 0
            ? CLI_TRY(command->client, LdapService_PreviewChange, &request, &reply)
            : NULL;
    if (preview && preview->summary[0])
        strbuf_printf(&loss->text, "%s: %s\n", loss->node, preview->summary);
    if (reply.status == RPC_STATUS_DEADLINE_EXCEEDED)
        strbuf_printf(&loss->text, "%s: a directory did not answer the new search in time\n",
                      loss->node);
    strbuf_clear(&loss->directories);
    strbuf_clear(&loss->filters);
}

int cli_loss_confirm(struct cli_loss *loss, const struct cli_command *command, bool may_ask)
{
    for (struct span rest = strbuf_span(&loss->text); rest.size > 0;) {
        const struct span line = span_first(rest, span_index(rest, '\n'));
        cli_output_error(NULL, "warning: %.*s", SPAN_ARG(line));
        rest = span_from(rest, line.size + 1);
    }
    return may_ask && loss->text.size > 0
               ? cli_command_ask(command, "the file may remove what is listed above")
               : CLI_EXIT_OK;
}

void cli_loss_done(struct cli_loss *loss)
{
    strbuf_done(&loss->text);
    strbuf_done(&loss->directories);
    strbuf_done(&loss->filters);
}
