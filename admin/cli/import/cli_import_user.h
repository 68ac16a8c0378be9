/* SPDX-License-Identifier: Apache-2.0 */
/* Collects one `<user/>` of an XEP-0227 file and sends it to the node in batches.
 *
 * The format has no fixed order, but the node needs credentials and PEP configurations first.
 * So nothing is sent before the end tag, and full batches wait in an unnamed temporary file.
 *
 * The requests of several users may be in flight. Their results are reported in the order of
 * the file. */
#pragma once

#include <stdio.h>

#include "admin/cli/import/cli_import_report.h"
#include "proto/xml/xml_node.h"

#define CLI_IMPORT_USER_NS "urn:xmpp:pie:0"

enum { CLI_IMPORT_USER_ELEMENT_MAX = 1000 * 1000 }; /* bytes; a request is limited to 1 MiB */
enum { CLI_IMPORT_USER_WINDOW = 4 };                /* requests in flight */

struct cli_import_user {
    struct cli_import_report *report;
    struct cli_import_user_queue *queue;
    struct cli_client_pending *call;
    struct strbuf address, password;
    size_t line;
    struct strbuf head, batch;
    FILE *spool;
    bool is_new, is_merge, is_refused;
    bool has_messages; /* the caller sets it */
};

/* The users whose only request is in flight, oldest first. */
struct cli_import_user_queue {
    struct cli_import_report *report;
    struct cli_import_user users[CLI_IMPORT_USER_WINDOW];
    size_t count;
};

void cli_import_user_begin(struct cli_import_user *u, struct cli_import_user_queue *queue,
                           const struct xml_node *user, struct span host, size_t line);

/* Adds a complete child of `<user/>`. is_early: it must precede the others. */
void cli_import_user_add(struct cli_import_user *u, struct span xml, bool is_early);

/* May move the user to the queue, which leaves it zeroed. */
void cli_import_user_send(struct cli_import_user *u);
/* Waits for the queue's users, and reports their results. Call it before any other report, and
 * before the report's file changes. Returns false if the import has stopped. */
bool cli_import_user_flush(struct cli_import_user_queue *queue);
/* Frees it. Accepts a zeroed one. */
void cli_import_user_done(struct cli_import_user *u);
