/* SPDX-License-Identifier: Apache-2.0 */
/* Serializes xml_node trees (XML 1.0, Namespaces in XML 1.0).
 *
 * The output is self-contained: it needs no declaration other than the default namespace that
 * the caller names. Elements have no prefixes; an attribute in a namespace other than xml: gets
 * its own prefix. Tab, LF and CR in attributes, and CR in text, become character references, so
 * that the output parses to the same tree. A control character that XML forbids becomes
 * U+FFFD.
 *
 * The output can therefore be far longer than the input that the tree was parsed from: escaping
 * takes up to six bytes for one, and a namespace is repeated wherever the input used a prefix.
 * xml_reader measures a tree as it builds it, and stops at the limit. Any other tree from
 * outside must be checked with xml_writer_size() before it is written. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/xml/xml_node.h"

/* Bytes of a written stanza: what the default xmpp.stanza_max can become by escaping alone.
 * With an envelope, it fits the links between nodes and to peer clusters, and the smallest
 * xmpp.unread_max. */
enum { XML_WRITER_STANZA_MAX = 1536 * 1024 };

/* Writes the element. default_ns: the default namespace where the output will be placed. */
void xml_writer_node(struct strbuf *out, const struct xml_node *n, struct span default_ns);

/* Writes the element's content, without its own tags. With default_ns = n->ns the bytes can be
 * stored and reinserted with xml_node_add_raw(). */
void xml_writer_children(struct strbuf *out, const struct xml_node *n, struct span default_ns);

/* Only `<name a='v' …>`, with xmlns when the namespace is not default_ns. */
void xml_writer_open(struct strbuf *out, const struct xml_node *n, struct span default_ns);
void xml_writer_close(struct strbuf *out, const struct xml_node *n);

/* The bytes that xml_writer_node() would write, for valid UTF-8. An empty element counts with
 * an end tag, so that its size can be added up before its content is known. */
size_t xml_writer_size(const struct xml_node *n, struct span default_ns);
/* The default namespace for the element's content. */
struct span xml_writer_inner_ns(const struct xml_node *n, struct span default_ns);

/* Escaped text, and ` name='value'` (nothing for SPAN_NONE). */
void xml_writer_text(struct strbuf *out, struct span text);
void xml_writer_attr(struct strbuf *out, const char *name, struct span value);
