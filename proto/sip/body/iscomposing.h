/* SPDX-License-Identifier: Apache-2.0 */
/* The message composition indication of RFC 3994. Pure. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/sip/body/body_xml.h"

#define ISCOMPOSING_TYPE "application/im-iscomposing+xml"
#define ISCOMPOSING_NS   "urn:ietf:params:xml:ns:im-iscomposing"

/* Returns 1 for "active" and 0 for any other state; or ERR_PROTOCOL or ERR_TOO_BIG, and a
 * sentence. parser may be NULL. */
int iscomposing_parse(struct xml_document_parser *parser, struct span body, struct arena *arena,
                      const char **ret_error);

void iscomposing_render(struct strbuf *out, bool is_active);
