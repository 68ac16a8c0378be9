/* SPDX-License-Identifier: Apache-2.0 */
/* Expat with a memory budget, and the functions that its newer versions replace: the hash salt
 * in 2.8, positions in 2.9.
 *
 * Expat copies the namespace into the name of every prefixed attribute before it reports a tag,
 * so a tag of 1 MiB can take gigabytes before any handler could refuse it. A call that exceeds
 * its budget fails with XML_ERROR_NO_MEMORY instead. */
#pragma once

#define XML_DTD 1 /* otherwise expat.h hides the entity expansion limits */
#define XML_GE  1
#include <expat.h>
#include <stdint.h>
#include <string.h>

#include "base/util/span.h"
#include "proto/xml/xml_node.h"

/* The error text for XML_ERROR_NO_MEMORY. */
#define XML_EXPAT_OVER_BUDGET "the names are too long together with their namespaces"

/* XML_ParserCreateNS(), XML_Parse() and XML_ResumeParser(). */
XML_Parser xml_expat_new(const char *encoding, char separator);
enum XML_Status xml_expat_parse(XML_Parser parser, struct span bytes, bool is_final);
enum XML_Status xml_expat_resume(XML_Parser parser);

/* It cannot occur in XML, so it is a safe separator of namespace and name. */
enum { XML_EXPAT_SEPARATOR = 0x01 };

/* Copies a start tag, as a parser with that separator reports it. The element shares its
 * namespace with the parent, which may be NULL, if they are equal. It is not added to it. */
struct xml_node *xml_expat_element(const char *name, const char **attributes,
                                   const struct xml_node *parent, struct arena *arena);

#define XML_EXPAT_VERSION (XML_MAJOR_VERSION * 100 + XML_MINOR_VERSION)

#if XML_EXPAT_VERSION >= 209
#define XML_EXPAT_CURRENT(what, parser) ((int64_t)XML_GetCurrent##what##64(parser))
#else
#define XML_EXPAT_CURRENT(what, parser) ((int64_t)XML_GetCurrent##what(parser))
#endif

static inline void xml_expat_set_salt(XML_Parser parser, unsigned long salt)
{
#if XML_EXPAT_VERSION >= 208
    uint8_t bytes[16] = {0};
    memcpy(bytes, &salt, sizeof(salt));
    (void)XML_SetHashSalt16Bytes(parser, bytes);
#else
    (void)XML_SetHashSalt(parser, salt);
#endif
}
