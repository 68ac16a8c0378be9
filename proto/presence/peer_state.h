/* SPDX-License-Identifier: Apache-2.0 */
/* The payload in which a user's home cluster gives a watcher at a peer the composed state, and
 * what its policies allow that watcher. Pure. */
#pragma once

#include "proto/presence/presence_state.h"

/* Bits. Clusters exchange them: never renumber. */
enum peer_state_access {
    PEER_STATE_PRESENCE = 1 << 0,     /* presence needs no approval: roster.auto_accept */
    PEER_STATE_LAMP = 1 << 1,         /* a busy lamp needs none: sip.blf_watchers */
    PEER_STATE_PICKUP = 1 << 2,       /* dialogs have their details: sip.blf_pickup */
    PEER_STATE_LINE_BLOCKED = 1 << 3, /* a user who shares a line blocks the watcher */
    PEER_STATE_CONTACT = 1 << 4,      /* the user has approved the watcher */
    PEER_STATE_ANSWERED = 1 << 5,     /* set by the watcher's cluster: the others are known */
};

/* Appends what the access allows of the state. */
void peer_state_write(const struct presence_state *s, uint32_t access, struct strbuf *out);

/* Returns a reference, or NULL for any other payload. Neither direction has rich presence,
 * which is XML that would reach watchers unchecked. */
struct presence_state *peer_state_read(struct span payload, uint32_t *ret_access);
