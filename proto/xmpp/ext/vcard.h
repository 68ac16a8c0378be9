/* SPDX-License-Identifier: Apache-2.0 */
/* vCards (XEP-0054): their names and search words, and the fields that a directory supplies.
 * Results are in the arena or borrowed from the input. */
#pragma once

#include "proto/auth/search_words.h"
#include "proto/xml/xml_node.h"

enum {
    VCARD_FIELD_MAX = 256, /* bytes of a field; the rest is cut off */
};

struct vcard { /* an absent field is empty */
    struct span name, given, family, nick, email;
    struct search_words words; /* from all fields, without duplicates */
};

void vcard_read(const struct xml_node *element, struct arena *arena, struct vcard *ret_vcard);

struct vcard_entry { /* an absent field is empty */
    struct span name, given, middle, family, title, department, email;
    struct span work_number, mobile_number, home_number, pager_number;
};

struct xml_node *vcard_of_entry(struct arena *arena, const struct vcard_entry *entry);

/* A field is an element with text, such as <FN/>; each part of <N/> and <ORG/>; and each kind
 * of <TEL/>. The first adds the supplied fields that the vCard lacks. The second removes the
 * fields that only repeat supplied ones, as clients write back what they have read. */
void vcard_add_supplied(struct arena *arena, struct xml_node *vcard,
                        const struct xml_node *supplied);
void vcard_remove_supplied(struct xml_node *vcard, const struct xml_node *supplied);

/* Removes every element of which `supplied` has a counterpart, whatever its value. A supplied
 * <FN/> also removes <N/>. */
void vcard_remove_overridden(struct xml_node *vcard, const struct xml_node *supplied);
