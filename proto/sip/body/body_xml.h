/* SPDX-License-Identifier: Apache-2.0 */
/* Limits and parser helpers shared by the XML bodies of SIP. Pure. */
#pragma once

#include "proto/xml/xml_document.h"

enum { BODY_XML_SIZE_MAX = 64 * 1024, BODY_XML_DEPTH_MAX = 32 };

/* Parses a body whose root must be this element. parser may be NULL. Returns 0, or ERR_PROTOCOL
 * or ERR_TOO_BIG with a sentence that quotes nothing of the body. */
int body_xml_root(struct xml_document_parser *parser, struct span body, const char *name,
                  const char *ns, struct arena *arena, struct xml_node **ret_root,
                  const char **ret_error);

/* The text of an element without surrounding white space; empty for NULL. */
struct span body_xml_text(const struct xml_node *element);
