/* SPDX-License-Identifier: Apache-2.0 */
/* Presentity (RFC 2778): composes a user's presence when a session or publication has changed,
 * and passes it on. XMPP contacts see the publications as one more resource, whose negative
 * priority keeps messages away from it. Hubs get the composed state of the users they watch.
 *
 * Every node composes for its own watchers. A user without publications and watchers costs one
 * lookup.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"

struct im_worker;

#define PRESENTITY_RESOURCE "published" /* no session can bind it */

/* A worker's users to compose at the end of the loop iteration. Zeroed is ready. */
struct presentity_queue {
    struct strbuf users; /* NUL-terminated bare JIDs */
    struct message turn;
};

/* Schedules composition, so intermediate states of one iteration are never shown. */
void presentity_changed(struct im_worker *w, struct span user);
/* The same for all users with a session or a publication. */
void presentity_all_changed(struct im_worker *w);

/* Call for each row of the change feed. */
void presentity_feed_row(struct im_worker *w, const Store__FeedRow *row);
