/* SPDX-License-Identifier: Apache-2.0 */
/* Extracts names and search words from a vCard (XEP-0054). Results are in the arena or borrowed
 * from the element. */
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
