/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/core/cli_pages.h"

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_json.h"

/* Looks up a string field of a message by name. */
static char **pages_field(const ProtobufCMessage *message, const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    return (char **)(void *)((char *)UNCONST(message) + field->offset);
}

int cli_pages_print(struct cli_command *command, const struct cli_pages *pages)
{
    const bool is_table = command->format == CLI_TABLE || command->format == CLI_WIDE;
    struct cli_table *table =
        is_table ? cli_output_table(pages->headers, pages->header_count) : NULL;
    json_t *list = json_array(), *document = json_pack("{s:O}", pages->name, list);
    CLEANUP(strbuf_done) struct strbuf token = {0};

    strbuf_add_text(&token, "");
    do {
        *pages_field(pages->request, "page_token") = token.data;
        ProtobufCMessage *page = cli_command_call(command, pages->method, pages->request);
        if (!page)
            break;
        if (table && pages->add_rows_with) {
            pages->add_rows_with(table, page, pages->arg);
        } else if (table) {
            pages->add_rows(table, page);
        } else {
            json_t *part = rpc_json_of(page);
            (void)json_array_extend(list, json_object_get(part, pages->name));
            if (pages->total_key && json_object_get(part, pages->total_key))
                (void)json_object_set(document, pages->total_key,
                                      json_object_get(part, pages->total_key));
            json_decref(part);
        }
        strbuf_clear(&token);
        strbuf_add_text(&token, *pages_field(page, "next_page_token"));
    } while (token.size > 0);
    if (table) {
        cli_output_print(table);
    } else if (command->exit_code == CLI_EXIT_OK) {
        cli_output_count(json_array_size(list));
        if (pages->more_key)
            (void)json_object_set_new(document, pages->more_key, json_false());
        if (pages->extra_key)
            (void)json_object_set_new(document, pages->extra_key, rpc_json_of(pages->extra));
        cli_output_json(json_incref(document), command->format);
    }
    json_decref(document);
    json_decref(list);
    return command->exit_code;
}
