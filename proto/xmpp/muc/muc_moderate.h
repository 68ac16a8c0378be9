/* SPDX-License-Identifier: Apache-2.0 */
/* Moderated message retraction (XEP-0425, 0.3, with XEP-0424). */
#pragma once

#include <stdint.h>

#include "proto/xml/xml_node.h"

struct muc_moderate {
    struct span id;     /* the room's stanza-id for the message (XEP-0359) */
    struct span reason; /* or SPAN_NONE */
};

/* Reads the payload of an IQ set. Returns 0; or ERR_PROTOCOL: bad-request. */
int muc_moderate_parse(const struct xml_node *payload, struct arena *arena,
                       struct muc_moderate *ret_moderate);

/* The moderator: room/nick and occupant id; both SPAN_NONE for an administrator. */
struct muc_moderate_by {
    struct span address, occupant_id;
};

/* Adds the retraction notice to a groupchat message from the room. */
void muc_moderate_add(struct arena *arena, struct xml_node *message,
                      const struct muc_moderate *moderate, const struct muc_moderate_by *by);

/* Adds the tombstone that replaces the content in the archive. */
void muc_moderate_add_tombstone(struct arena *arena, struct xml_node *message,
                                const struct muc_moderate *moderate,
                                const struct muc_moderate_by *by, uint64_t stamp_us);
