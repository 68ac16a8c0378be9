/* SPDX-License-Identifier: Apache-2.0 */
/* XML in a capture: the structure, names and namespaces stay, and the values follow
 * capture_value.h. An element of an unknown namespace loses all its values. Pure. */
#pragma once

#include "presenced/admin/v1/capture.pb-c.h"
#include "proto/capture/capture_value.h"
#include "proto/xml/xml_node.h"

/* A copy in the arena. has_urls: false for what people write, in which a URL is content. */
struct xml_node *capture_xml_copy(const struct capture_value_rules *rules,
                                  const struct xml_node *element, bool has_urls,
                                  struct arena *arena);

/* Sets the name, ID, result and text of the record of a stream's top-level element or header.
 */
void capture_xml_stanza(const struct capture_value_rules *rules, const struct xml_node *element,
                        struct arena *arena, Admin__CaptureRecord *record);

/* The elements in what the server writes to a stream at one time, as a list of siblings. A
 * stream header comes as an empty element. NULL if there are none. */
struct xml_node *capture_xml_parse_output(struct span bytes, struct arena *arena);
