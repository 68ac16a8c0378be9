/* SPDX-License-Identifier: Apache-2.0 */
/* Push parser that splits an XML document of any size into small trees, over expat.
 *
 * The caller decides at each start tag whether the element is a container. A container's
 * children are reported one by one; any other element is reported whole. Text directly inside a
 * container, comments and processing instructions are ignored. A document type is an error.
 * Encodings: UTF-8, UTF-16, ISO-8859-1 and US-ASCII.
 *
 * Pure. Single-threaded. */
#pragma once

#include "proto/xml/xml_node.h"

struct xml_splitter; /* opaque */

enum {
    XML_SPLITTER_DEPTH_MAX = 64,
    XML_SPLITTER_TOKEN_MAX = 4 << 20 /* bytes of a tag or comment */
};

/* Nodes are borrowed for the call. depth counts the containers around the element. */
struct xml_splitter_events {
    /* The node has no children. Returns whether it is a container. */
    bool (*opened)(struct xml_node *n, size_t depth, void *arg);
    void (*closed)(size_t depth, void *arg); /* end tag of a container */
    /* is_cut: the element exceeded size_max or the depth limit, so some children were
     * dropped. */
    void (*element)(struct xml_node *n, size_t depth, bool is_cut, void *arg);
    size_t size_max; /* approximate bytes of one whole element */
    void *arg;
};

struct xml_splitter *xml_splitter_new(const struct xml_splitter_events *events);
void xml_splitter_free(struct xml_splitter *s);

/* Parses up to 1 MiB; empty input ends the document. Returns NULL, or a static error text. */
const char *xml_splitter_feed(struct xml_splitter *s, struct span bytes);

/* Call from a callback to stop parsing. The feed then returns this static text. */
void xml_splitter_fail(struct xml_splitter *s, const char *error);

/* The line of the current event or the error, counted from 1. */
size_t xml_splitter_line(const struct xml_splitter *s);
