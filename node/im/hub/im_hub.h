/* SPDX-License-Identifier: Apache-2.0 */
/* The IM core for a service that runs on a loop of its own and whose clients have no stream,
 * such as SIP. Calls are made on that loop and answered on it; the hub passes them to the
 * users' workers.
 *
 * See also hub_publish.h (publish presence), watcher.h (watch presence), hub_send.h (send
 * messages) and hub_receiver.h (receive them). Users are normalized bare JIDs.
 *
 * Threads: the hub's loop. Open it while the workers run, and close it before they stop. */
#pragma once

#include "base/util/span.h"
#include "node/im/record/record_table.h"

struct im;
struct im_hub;
struct loop;
struct presence_state;

struct im_hub *im_hub_open(struct im *im, struct loop *loop);

/* Completes the outstanding calls with ERR_CLOSED, completes the tables' waits, frees the hub
 * and its tables, and then calls closed() asynchronously. No other callback follows. Stop all
 * watchers and receivers first, and free the records' data. Records stay on other nodes. */
void im_hub_close(struct im_hub *hub, void (*closed)(void *arg), void *arg);

/* Opens a table for the lifetime of the hub, and fills it from the other nodes. */
struct record_table *im_hub_open_table(struct im_hub *hub,
                                       const struct record_table_config *config);

/* Whether this node is the one among the reachable nodes that should do the work for the key
 * (rendezvous hashing). During a partition there is one on each side. */
bool im_hub_is_responsible(const struct im_hub *hub, struct span key);

struct im_hub_observer {
    /* A user on any node signed in or out, or the user's clients set or cleared DND. Phone
     * publications are ignored. Called on every node. */
    void (*user_changed)(void *arg, struct span user, bool is_signed_in, bool is_dnd);
    /* presentity_public_state() of a user may have changed. The state is
     * borrowed. */
    void (*state_changed)(void *arg, struct span user, struct presence_state *state);
    /* The answers of im_hub_is_responsible() may have changed. May be NULL. */
    void (*nodes_changed)(void *arg);
    /* A busy lamp at a peer shows the user until this loop time. May be NULL. */
    void (*lamp_leased)(void *arg, struct span user, uint64_t until_ms);
    void *arg;
};
/* Starts observing, and reports all users who are signed in now. It costs time for each
 * presence change, so pass NULL to stop when nothing needs it. */
void im_hub_observe(struct im_hub *hub, const struct im_hub_observer *observer);
