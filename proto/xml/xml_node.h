/* SPDX-License-Identifier: Apache-2.0 */
/* An XML element as a small tree in an arena. A name is a local name and a namespace; prefixes
 * are not kept (Namespaces in XML 1.0).
 *
 * Nodes, names and values live as long as their arena and are never freed individually. Spans
 * passed to the builders are borrowed, not copied, and must live as long. Single-threaded, like
 * its arena. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/span.h"

#define XML_NODE_NS_XML "http://www.w3.org/XML/1998/namespace" /* for xml:lang */

enum xml_node_kind {
    XML_NODE_ELEMENT,
    XML_NODE_TEXT, /* characters, unescaped */
    /* Content serialized by xml_writer_children(), with the parent's namespace as the
     * default. */
    XML_NODE_RAW,
};

struct xml_attr {
    struct xml_attr *next;
    struct span name;
    struct span ns; /* usually empty */
    struct span value;
};

struct xml_node {
    enum xml_node_kind kind;
    struct span name; /* elements only */
    struct span ns;   /* elements only; empty: none */
    struct span text; /* text and raw nodes only */
    struct xml_attr *attrs;
    struct xml_node *first_child, *last_child;
    struct xml_node *next; /* next sibling */
};

/* A new element without parent. ns may be NULL: no namespace. Both are borrowed. */
struct xml_node *xml_node_new(struct arena *arena, const char *name, const char *ns);
struct xml_node *xml_node_new_span(struct arena *arena, struct span name, struct span ns);

/* Value of an attribute without namespace; SPAN_NONE when absent. */
struct span xml_node_attr(const struct xml_node *n, const char *name);
struct span xml_node_attr_ns(const struct xml_node *n, const char *name, const char *ns);
struct span xml_node_lang(const struct xml_node *n); /* xml:lang */

/* Sets an attribute; a value of SPAN_NONE removes it. The value is borrowed. */
void xml_node_set(struct arena *arena, struct xml_node *n, const char *name, struct span value);
void xml_node_set_ns(struct arena *arena, struct xml_node *n, const char *name, const char *ns,
                     struct span value);
/* The same with a copy of the value. */
void xml_node_set_copy(struct arena *arena, struct xml_node *n, const char *name,
                       struct span value);
void xml_node_set_number(struct arena *arena, struct xml_node *n, const char *name,
                         uint64_t value);

/* True for an element of that name and namespace (NULL: any namespace). */
bool xml_node_is(const struct xml_node *n, const char *name, const char *ns);

/* First child element of that name (NULL: any) and namespace (NULL: any); else NULL. */
struct xml_node *xml_node_child(const struct xml_node *n, const char *name, const char *ns);
/* The next sibling element that matches in the same way. */
struct xml_node *xml_node_next(const struct xml_node *n, const char *name, const char *ns);
/* Count of child elements. */
size_t xml_node_child_count(const struct xml_node *n);

/* All character data directly inside the element, joined: borrowed if it is one piece,
 * otherwise in the arena. Empty, never SPAN_NONE, if there is none. */
struct span xml_node_text(const struct xml_node *n, struct arena *arena);
/* The first text inside n, borrowed; empty if n does not begin with text. The reader joins
 * adjacent text, so this is all the text of an element without child elements. */
struct span xml_node_first_text(const struct xml_node *n);

/* Appends a child that has no parent yet. */
void xml_node_add(struct xml_node *n, struct xml_node *child);
/* Makes a child element and appends it. */
struct xml_node *xml_node_add_new(struct arena *arena, struct xml_node *n, const char *name,
                                  const char *ns);
void xml_node_add_text(struct arena *arena, struct xml_node *n, struct span text);
/* Appends a child element `name` that contains text, in the namespace of n. */
struct xml_node *xml_node_add_leaf(struct arena *arena, struct xml_node *n, const char *name,
                                   struct span text);
void xml_node_add_raw(struct arena *arena, struct xml_node *n, struct span bytes);

/* Removes child, which must be a child of n. */
void xml_node_remove(struct xml_node *n, struct xml_node *child);
/* Removes all matching child elements and returns their number. */
size_t xml_node_remove_all(struct xml_node *n, const char *name, const char *ns);

/* A deep copy in the arena, including attributes, children and all spans. */
struct xml_node *xml_node_copy(struct arena *arena, const struct xml_node *n);
/* A shallow copy, for sending a stanza with another `to`: the element and its attributes are
 * copied, spans and children are shared with n. Do not add or remove children in either. */
struct xml_node *xml_node_shallow(struct arena *arena, const struct xml_node *n);

/* Compares names, namespaces, attributes in any order, and joined text. Raw nodes are compared
 * byte by byte. */
bool xml_node_equal(const struct xml_node *a, const struct xml_node *b);

/* Whether an xs:boolean is true. */
static inline bool xml_node_is_true(struct span text)
{
    return span_is(text, "true") || span_is(text, "1");
}
