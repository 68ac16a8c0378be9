/* SPDX-License-Identifier: Apache-2.0 */
/* Change feed reader. Each worker follows the store's change feed at its own position. Wakeups
 * are only hints: rows are read by index, so a lost wakeup or a full mailbox skips nothing.
 * Rows that concern no user of the worker are ignored. Chat between other users is not decoded,
 * and does not wake the worker at once (commit_watch.h).
 *
 * Before advancing to an index, the worker delivers the messages already posted to its loop. A
 * transient stanza sent before a message was proposed therefore arrives first. */
#pragma once

#include <stdint.h>

#include "base/event/mailbox.h"
#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct session;
struct wakeup;

struct feed {
    struct im_worker *worker;
    struct wakeup *wakeup;
    struct message turn;
    bool is_turn_asked, is_following, wants_all;
    uint64_t position;      /* rows up to this index are processed */
    uint64_t counted_index; /* the last entry that roster_version.h has counted */
    uint64_t read_mark;     /* failed_read_mark() at the last feed_reread() */
    bool has_bulk_row;      /* a NAMES or CONTACT_GROUP row follows its ROSTER rows */
};

int feed_open(struct feed *f, struct im_worker *w);
void feed_close(struct feed *f);

/* Reload what the worker caches from the store: the cluster settings; and from the node table
 * is_alone. The feed does so when those rows change. */
void feed_load_settings(struct im_worker *w);
void feed_load_nodes(struct im_worker *w);

/* Whether every applied entry wakes the worker, because it waits for one. */
void feed_want_all(struct feed *f, bool wants_all);

/* Synchronously processes all applied rows up to index, after the stanzas from other nodes that
 * must precede them. Does nothing while the worker is already processing rows.
 *
 * It re-enters the IM core: it delivers stanzas, calls front ends, and may end any session of
 * the worker, including the caller's.
 *
 * - It frees no session and no user; that happens in a later callback of the loop. An ended
 *   session has is_ending set and has left w->sessions and its user's lists. Its front end has
 *   had ended(), and may have freed its own state there.
 * - It may free a session's pending operations, outbound items, room occupancies and resume
 *   request; mirrors of other nodes' sessions; a user's cached roster and block list; rooms and
 *   spool backlog items. Look these up again afterwards.
 * - Do not call it, even indirectly, while iterating over any of these, w->sessions or
 *   w->users. */
void feed_follow(struct im_worker *w, uint64_t index);
