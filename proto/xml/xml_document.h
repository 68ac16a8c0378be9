/* SPDX-License-Identifier: Apache-2.0 */
/* Parses a complete XML document into a tree (expat underneath).
 *
 * Unlike the XMPP stream reader it accepts an XML declaration, a byte order mark, UTF-16 and
 * ISO 8859-1, CDATA sections, comments and processing instructions. A document type
 * declaration is refused, so no entity is ever defined or fetched. Pure. */
#pragma once

#include "proto/xml/xml_node.h"

enum {
    XML_DOCUMENT_SIZE_MAX = 16 << 20,
    XML_DOCUMENT_DEPTH_MAX = 64,
    XML_DOCUMENT_NODES_MAX = 100000, /* elements and attributes */
    XML_DOCUMENT_NAME_MAX = 512,     /* bytes of a name together with its namespace */
};

/* Returns 0 and the root element, or ERR_PROTOCOL or ERR_TOO_BIG and an error message.
 * Everything is allocated in the arena; names, attribute values and text are NUL-terminated. */
int xml_document_parse(struct span bytes, struct arena *arena, struct xml_node **ret_root,
                       const char **ret_error);

/* A parser that is kept between documents, which saves its allocations and the system call for
 * its hash salt. Single-threaded. */
struct xml_document_parser;
struct xml_document_parser *xml_document_parser_new(void);
void xml_document_parser_free(struct xml_document_parser *parser); /* accepts NULL */

/* xml_document_parse() with such a parser, or NULL for a new one, and a lower depth limit. */
int xml_document_parse_with(struct xml_document_parser *parser, struct span bytes,
                            size_t depth_max, struct arena *arena, struct xml_node **ret_root,
                            const char **ret_error);
