/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the list of URIs that a SUBSCRIBE carries (RFC 5367, RFC 4826). Nested lists are
 * flattened, and a URI that is repeated counts once. Entries without a URI and references to
 * other documents are skipped. Pure. */
#pragma once

#include "proto/sip/body/body_xml.h"

#define RESOURCE_LISTS_TYPE "application/resource-lists+xml"
#define RESOURCE_LISTS_NS   "urn:ietf:params:xml:ns:resource-lists"

enum { RESOURCE_LISTS_ENTRIES_MAX = 500 };

struct resource_lists_entry {
    struct span uri, name; /* name may be empty */
};

/* Lives in the arena. */
struct resource_lists {
    struct resource_lists_entry *entries;
    size_t count;
    const char *error; /* after a failure: one sentence */
};

/* Returns 0, ERR_PROTOCOL (400) or ERR_TOO_BIG (413).
 * parser may be NULL. */
int resource_lists_parse(struct xml_document_parser *parser, struct span body,
                         struct arena *arena, struct resource_lists *ret_lists);
