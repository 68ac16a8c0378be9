/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the presence of a user's list of contacts, for a subscription or a poll, and
 * remembers which of them have changed.
 *
 * Threads: the hub's loop. */
#pragma once

#include "base/util/hashmap.h"
#include "node/im/hub/watcher.h"

struct pws_contact {
    struct watcher watcher;
    struct pws_watch *watch;
    bool is_known, is_changed;
};

struct pws_watch {
    struct im_hub *hub;
    struct hashmap contacts;    /* bare address to struct pws_contact */
    size_t unknown_count;       /* contacts whose first state has not arrived */
    size_t changed_count;       /* a new contact counts as changed */
    bool is_approved;           /* see struct watcher */
    void (*changed)(void *arg); /* asynchronous; may free the watch */
    void *arg;
    char user[];
};

struct pws_watch *pws_watch_new(struct im_hub *hub, const char *user, bool is_approved,
                                void (*changed)(void *arg), void *arg);
void pws_watch_free(struct pws_watch *watch); /* NULL is allowed */

/* Makes these the contacts. asks: send a subscription request to new ones where needed. */
void pws_watch_set(struct pws_watch *watch, const struct span *addresses, size_t count,
                   bool asks);

/* The state that the user may see; NULL for an unknown contact, or one that has not
 * approved. */
const struct presence_state *pws_watch_state(const struct pws_contact *contact);

void pws_watch_mark_all(struct pws_watch *watch); /* as changed */

/* The next changed contact, from *position = 0, which then counts as unchanged; or NULL. */
const struct pws_contact *pws_watch_take(struct pws_watch *watch, size_t *position);
