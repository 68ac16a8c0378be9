/* SPDX-License-Identifier: Apache-2.0 */
/* Serializes xml_node trees (XML 1.0, Namespaces in XML 1.0).
 *
 * The output is self-contained: it needs no declaration other than the default namespace that
 * the caller names. Elements have no prefixes; an attribute in a namespace other than xml: gets
 * its own prefix. Tab, LF and CR in attributes, and CR in text, become character references, so
 * that the output parses to the same tree. A control character that XML forbids becomes
 * U+FFFD. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/xml/xml_node.h"

/* Writes the element. default_ns: the default namespace where the output will be placed. */
void xml_writer_node(struct strbuf *out, const struct xml_node *n, struct span default_ns);

/* Writes the element's content, without its own tags. With default_ns = n->ns the bytes can be
 * stored and reinserted with xml_node_add_raw(). */
void xml_writer_children(struct strbuf *out, const struct xml_node *n, struct span default_ns);

/* Only `<name a='v' …>`, with xmlns when the namespace is not default_ns. */
void xml_writer_open(struct strbuf *out, const struct xml_node *n, struct span default_ns);
void xml_writer_close(struct strbuf *out, const struct xml_node *n);

/* Escaped text, and ` name='value'` (nothing for SPAN_NONE). */
void xml_writer_text(struct strbuf *out, struct span text);
void xml_writer_attr(struct strbuf *out, const char *name, struct span value);
