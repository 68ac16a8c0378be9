/* SPDX-License-Identifier: Apache-2.0 */
/* A room's vCard, which holds its avatar (XEP-0486). Owners set it, and anyone may read it.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

#include "base/util/span.h"

struct arena;
struct statedb_view;
struct xml_node;
struct xmpp_iq;

enum {
    MUC_VCARD_SIZE_MAX = 192 << 10, /* bytes */
    MUC_VCARD_PHOTOS_MAX = 8,
};

void muc_vcard_handle(struct xmpp_iq *iq, const struct xml_node *payload);

/* Whether the room exists and is non-anonymous. */
bool muc_vcard_is_open(const struct statedb_view *view, struct span room);

/* The vCard of a local occupant for the occupant `reader`, who has the nick reader_nick; NULL
 * as in user_vcard_read(). Directory data goes only to those who see the occupant's real JID.
 */
struct xml_node *muc_vcard_of_occupant(const struct statedb_view *view, struct span room,
                                       struct span owner, struct span reader,
                                       struct span reader_nick, struct arena *arena);
