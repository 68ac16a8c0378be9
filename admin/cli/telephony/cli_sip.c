/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/telephony/cli_sip.h"

#include "admin/cli/core/cli_pages.h"
#include "presenced/admin/v1/sip.rpc.h"

enum sip_column {
    SIP_COLUMN_END,
    SIP_COLUMN_USER,
    SIP_COLUMN_WATCHER,
    SIP_COLUMN_EVENT,
    SIP_COLUMN_STATE,
    SIP_COLUMN_CONTACT,
    SIP_COLUMN_SOURCE,
    SIP_COLUMN_TRANSPORT,
    SIP_COLUMN_EXPIRES,
    SIP_COLUMN_NODE,
    SIP_COLUMN_AGENT,
    SIP_COLUMNS,
};

static void sip_add_rows(struct cli_table *table, const void *page, const void *arg)
{
    const Admin__SipRecordList *list = page;
    const enum sip_column *columns = arg;
    const char *cells[SIP_COLUMNS];
    char buffer[CLI_OUTPUT_CELL];
    for (size_t i = 0; i < list->n_records; i++) {
        const Admin__SipRecord *r = list->records[i];
        const char *expires = cli_output_duration(buffer, r->expires_seconds);
        const char *values[SIP_COLUMNS] = {"",       r->user,    r->watcher,   r->event,
                                           r->state, r->contact, r->source,    r->transport,
                                           expires,  r->node,    r->user_agent};
        for (size_t k = 0; columns[k] != SIP_COLUMN_END; k++)
            cells[k] = values[columns[k]];
        cli_output_row(table, cells);
    }
}

/* The last wide_count columns appear only with -o wide. */
static int sip_print_list(struct cli_command *command, const struct rpc_signature *method,
                          const enum sip_column *columns, size_t wide_count)
{
    static const char *const titles[SIP_COLUMNS] = {
        "",       "USER",      "WATCHER",  "EVENT", "STATE",     "CONTACT",
        "SOURCE", "TRANSPORT", ">EXPIRES", "NODE",  "USER-AGENT"};
    Admin__ListSipRequest request = ADMIN__LIST_SIP_REQUEST__INIT;
    const char *headers[SIP_COLUMNS];
    size_t count = 0;
    if (command->arg_count > 0)
        request.user = UNCONST(command->args[0]);
    for (; columns[count] != SIP_COLUMN_END; count++)
        headers[count] = titles[columns[count]];
    const struct cli_pages pages = {
        .method = method,
        .request = &request.base,
        .name = "records",
        .total_key = "total",
        .headers = headers,
        .header_count = command->format == CLI_WIDE ? count : count - wide_count,
        .add_rows_with = sip_add_rows,
        .arg = columns};
    return cli_pages_print(command, &pages);
}

static int sip_run_registrations(struct cli_command *command)
{
    static const enum sip_column columns[] = {
        SIP_COLUMN_USER, SIP_COLUMN_CONTACT, SIP_COLUMN_TRANSPORT, SIP_COLUMN_EXPIRES,
        SIP_COLUMN_NODE, SIP_COLUMN_SOURCE,  SIP_COLUMN_AGENT,     SIP_COLUMN_END};
    return sip_print_list(command, RPC_SIGNATURE(SipService_ListRegistrations), columns, 2);
}

static int sip_run_subscriptions(struct cli_command *command)
{
    static const enum sip_column columns[] = {
        SIP_COLUMN_USER,    SIP_COLUMN_WATCHER, SIP_COLUMN_EVENT,     SIP_COLUMN_STATE,
        SIP_COLUMN_EXPIRES, SIP_COLUMN_NODE,    SIP_COLUMN_TRANSPORT, SIP_COLUMN_SOURCE,
        SIP_COLUMN_CONTACT, SIP_COLUMN_END};
    return sip_print_list(command, RPC_SIGNATURE(SipService_ListSubscriptions), columns, 3);
}

static int sip_run_publications(struct cli_command *command)
{
    static const enum sip_column columns[] = {SIP_COLUMN_USER,  SIP_COLUMN_SOURCE,
                                              SIP_COLUMN_STATE, SIP_COLUMN_EXPIRES,
                                              SIP_COLUMN_NODE,  SIP_COLUMN_END};
    return sip_print_list(command, RPC_SIGNATURE(SipService_ListPublications), columns, 0);
}

static const struct cli_verb sip_verbs[] = {
    {"sip", "registrations", "[USER]", "List the registered SIP contacts.", .args_max = 1,
     .run = sip_run_registrations},
    {"sip", "subscriptions", "[USER]", "List the SIP subscriptions to or of users.",
     .args_max = 1, .run = sip_run_subscriptions},
    {"sip", "publications", "[USER]",
     "List the presence that clients and phones have published.", .args_max = 1,
     .run = sip_run_publications},
};

const struct cli_verb_table cli_sip_verbs = CLI_VERBS(sip_verbs);
