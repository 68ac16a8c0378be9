/* SPDX-License-Identifier: Apache-2.0 */
/* Collects one `<user/>` of an XEP-0227 file and sends it to the node in batches.
 *
 * The format has no fixed order, but the node needs credentials and PEP configurations first.
 * So nothing is sent before the end tag, and full batches wait in an unnamed temporary file. */
#pragma once

#include <stdio.h>

#include "admin/cli/import/cli_import_report.h"
#include "proto/xml/xml_node.h"

#define CLI_IMPORT_USER_NS "urn:xmpp:pie:0"

enum { CLI_IMPORT_USER_ELEMENT_MAX = 1000 * 1000 }; /* bytes; a request is limited to 1 MiB */

struct cli_import_user {
    struct cli_import_report *report;
    struct strbuf address, password;
    size_t line;
    struct strbuf head, batch;
    FILE *spool;
    bool is_new, is_merge, is_refused;
};

void cli_import_user_begin(struct cli_import_user *u, struct cli_import_report *report,
                           const struct xml_node *user, struct span host, size_t line);

/* Adds a complete child of `<user/>`. is_early: it must precede the others. */
void cli_import_user_add(struct cli_import_user *u, struct span xml, bool is_early);

void cli_import_user_send(struct cli_import_user *u);
/* Frees it. Accepts a zeroed one. */
void cli_import_user_done(struct cli_import_user *u);
