/* SPDX-License-Identifier: Apache-2.0 */
/* XEP-0227 import of the vCard, private XML and PEP nodes.
 *
 * Legacy bookmarks become XEP-0402 items, and a vCard4 becomes the vcard-temp unless there is
 * one. A node without a usable configuration is private, unless it is a well-known public one.
 */
#pragma once

#include "node/xmpp/import/import_output.h"

void import_items_vcard(struct xep0227_import *in, const struct xml_node *element);
void import_items_private(struct xep0227_import *in, const struct xml_node *element);
void import_items_nodes(struct xep0227_import *in, const struct xml_node *element);
void import_items_published(struct xep0227_import *in, const struct xml_node *element);

/* Gives the user a bookmark of a room, unless there is one. A bookmark of the room's former
 * address is moved; without one, the item is `otherwise`, which may be NULL.
 * Needs in->view. */
void import_items_move_bookmark(struct xep0227_import *in, struct span former, struct span room,
                                const struct xml_node *otherwise);
