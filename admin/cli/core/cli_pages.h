/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches all pages of a list and prints them as one table or document. For methods with
 * page_token and next_page_token. */
#pragma once

#include "admin/cli/core/cli_command.h"

struct cli_pages {
    const struct rpc_signature *method;
    ProtobufCMessage *request; /* its page_token is filled in */
    const char *name;          /* of the list field in the response */
    const char *more_key;      /* if set, a key that the document has with the value false */
    const char *total_key;     /* if set, a key that the document takes from the last page */
    const char *extra_key;     /* if set, a key that the document has with the next value */
    const ProtobufCMessage *extra;
    const char *const *headers;
    size_t header_count;
    void (*add_rows)(struct cli_table *table, const void *page);
    /* Alternative to add_rows. */
    void (*add_rows_with)(struct cli_table *table, const void *page, const void *arg);
    const void *arg;
};

/* Initializes method and request; the compiler checks that they match. */
#define CLI_PAGES_METHOD(method_, request_)                                                    \
    .method = RPC_SIGNATURE(method_), .request = RPC_REQUEST(method_, request_)

/* Returns an exit code. */
int cli_pages_print(struct cli_command *command, const struct cli_pages *pages);
