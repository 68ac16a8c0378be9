/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks which contacts each client currently sees with the status text --status. Contacts are
 * the other accounts of a client's --group. The phase file gets `status` when every client sees
 * it on all contacts for the first time. */
#pragma once

#include "tests/bench/load/load_world.h"

struct load_status {
    /* [client][place in the group]: a hash of the full JID that shows the status, or 0. NULL
     * without --status. */
    uint64_t *shown_by;
    uint64_t seen;
    bool was_complete;
};

void load_status_init(struct load_status *status, const struct load_world *w);
void load_status_done(struct load_status *status);

/* Takes note of a presence stanza that the client received. */
void load_status_presence(struct load_status *status, const struct load_client *client,
                          struct span stanza);
