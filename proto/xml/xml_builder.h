/* SPDX-License-Identifier: Apache-2.0 */
/* Writes an XML document element by element, with the prefixes that the caller chooses.
 *
 * For SOAP and REST replies, whose clients often match prefixes and double quotes literally.
 * Names are trusted and must outlive their element. Text and attribute values are escaped;
 * characters that XML forbids and invalid UTF-8 become U+FFFD. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "proto/xml/xml_document.h"

/* A reply may repeat the nesting of a parsed request inside its own elements. */
enum { XML_BUILDER_DEPTH_MAX = XML_DOCUMENT_DEPTH_MAX + 24 };

/* A zeroed struct is valid. */
struct xml_builder {
    struct strbuf out;
    const char *open[XML_BUILDER_DEPTH_MAX];
    size_t depth;
    bool is_in_tag; /* attributes may still be added */
};

/* Wipes and frees the output. */
void xml_builder_done(struct xml_builder *b);

void xml_builder_declaration(struct xml_builder *b);
void xml_builder_open(struct xml_builder *b, const char *name);
/* Call directly after xml_builder_open(). SPAN_NONE writes nothing. */
void xml_builder_attr(struct xml_builder *b, const char *name, struct span value);
void xml_builder_attr_number(struct xml_builder *b, const char *name, uint64_t value);
void xml_builder_text(struct xml_builder *b, struct span text);
/* Appends serialized XML without escaping it. */
void xml_builder_raw(struct xml_builder *b, struct span xml);
void xml_builder_close(struct xml_builder *b);

/* An element that holds only text. NULL is the empty text. */
void xml_builder_leaf(struct xml_builder *b, const char *name, const char *text);
void xml_builder_leaf_span(struct xml_builder *b, const char *name, struct span text);
void xml_builder_leaf_number(struct xml_builder *b, const char *name, uint64_t value);
void xml_builder_leaf_bool(struct xml_builder *b, const char *name, bool value);

/* Closes all open elements and returns the document, valid until xml_builder_done(). */
struct span xml_builder_finish(struct xml_builder *b);
