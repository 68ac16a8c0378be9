/* SPDX-License-Identifier: Apache-2.0 */
/* Presence to a room and from it (XEP-0045, 7.1 to 7.7, 9 and 10.9; XEP-0421). */
#pragma once

#include <stdint.h>

#include "proto/xmpp/core/stanza.h"
#include "proto/xmpp/muc/muc.h"

/* Limits on the discussion history (XEP-0045, 7.2.14); the strictest applies. */
struct muc_presence_history {
    uint32_t stanzas;  /* UINT32_MAX: absent */
    uint32_t chars;    /* counted over whole stanzas; UINT32_MAX: absent */
    uint64_t since_us; /* 0: absent; `seconds` is converted to this */
};

struct muc_presence_join {
    bool is_joining;  /* has `<x/>`; otherwise a presence update or a groupchat 1.0 client */
    bool is_existing; /* our extension: the join must not create the room */
    struct span password; /* or SPAN_NONE; the caller wipes what it copies */
    struct muc_presence_history history;
};

/* Parses an available presence to room/nick. An invalid limit of the history is ignored. */
struct muc_presence_join muc_presence_parse(const struct stanza *presence, struct arena *arena,
                                            uint64_t now_us);

/* Removes elements that only a room may send or that were meant only for the room: both kinds
 * of `<x/>` and `<occupant-id/>`. Also for messages. Returns how many. */
size_t muc_presence_strip(struct xml_node *stanza);

/* An occupant as shown to one recipient. */
struct muc_presence_item {
    enum muc_affiliation affiliation;
    enum muc_role role;
    struct span address; /* the real JID; SPAN_NONE if hidden */
    struct span nick;    /* the new nick (303), the reserved nick, or SPAN_NONE */
    struct span actor;   /* the actor's nick, or SPAN_NONE */
    struct span reason;  /* or SPAN_NONE */
    unsigned status;     /* bit mask of enum muc_status */
};

/* Appends `<x><item/><status/></x>`, and returns it. */
struct xml_node *muc_presence_add(struct arena *arena, struct xml_node *stanza,
                                  const struct muc_presence_item *item);

/* Adds `<destroy/>` (10.9) to that `<x/>`; the alternate room and reason may be SPAN_NONE. */
void muc_presence_add_destroy(struct arena *arena, struct xml_node *x, struct span alternate,
                              struct span reason);

/* Appends `<occupant-id/>`; the id is borrowed. */
void muc_presence_add_id(struct arena *arena, struct xml_node *stanza, struct span occupant_id);

/* Computes a bare JID's occupant id from the room's secret, in the arena. */
struct span muc_presence_occupant_id(struct arena *arena, struct span secret,
                                     struct span address);

/* Whether a prepared resource may be a nickname: neither empty nor only spaces (17.1). */
bool muc_presence_is_nick(struct span nick);

/* The `<error/>` for a join of a destroyed room. alternate and reason may be SPAN_NONE. */
struct xml_node *muc_presence_gone(struct arena *arena, struct span alternate,
                                   struct span reason);
