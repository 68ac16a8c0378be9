/* SPDX-License-Identifier: Apache-2.0 */
/* Reads presentity_public_state() of many users, with one call to each worker concerned.
 *
 * Threads: the hub's loop. */
#pragma once

#include <stddef.h>

#include "base/util/span.h"

struct im_hub;
struct im_worker;
struct presence_state;

/* Embed it, zeroed, and fill in the first part. It is borrowed until done(). */
struct hub_read {
    const char *const *users; /* bare JIDs; at least one */
    size_t count;
    struct presence_state **states; /* gets a reference for each user, unless the hub closes */
    void (*done)(struct hub_read *read);

    size_t pending; /* private */
};

void hub_read_start(struct im_hub *hub, struct hub_read *read);

/* On a worker: the user's public state may have changed. The changes of 100 ms reach
 * im_hub_observer.state_changed together, because waking the hub costs more than composing. */
void hub_read_changed(struct im_worker *w, struct span user);
