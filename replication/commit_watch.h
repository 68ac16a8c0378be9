/* SPDX-License-Identifier: Apache-2.0 */
/* The listeners that are notified of the applied index.
 *
 * Most entries are one-to-one chat, which concerns two of a cluster's workers. A listener with
 * a filter is therefore woken for chat only if a user of its shard is registered in the
 * interest table. The owner notifies the skipped listeners within COMMIT_WATCH_DELAY_MS, so a
 * filter delays entries but never hides them.
 *
 * Plain data of one thread, except for the interest table. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "presenced/store/v1/store.pb-c.h"
#include "replication/commit_interest.h"

struct wakeup;

enum { COMMIT_WATCH_DELAY_MS = 100, COMMIT_WATCH_USERS_MAX = 64 };

/* The users that a batch of entries affects. Zeroed means all users. */
struct commit_news {
    bool is_chat_only;
    uint64_t entry_count; /* of the batch */
    size_t user_count;
    uint64_t
        users[COMMIT_WATCH_USERS_MAX]; /* hashmap_hash() of sender and recipient, in turns */
};

struct commit_watch_filter {
    bool is_set;
    unsigned shard, shard_count; /* users whose hash % shard_count is shard; 0 shards: none */
};

struct commit_watch_listener {
    struct wakeup *wakeup;
    struct commit_watch_filter filter;
};

struct commit_watch {
    struct commit_watch_listener *listeners;
    size_t count, capacity;
    struct commit_interest interest;
};

void commit_watch_done(struct commit_watch *l);

/* Takes over the caller's reference. */
void commit_watch_add(struct commit_watch *l, struct wakeup *w,
                      struct commit_watch_filter filter);
/* Releases the reference; does nothing if w is not listed. */
void commit_watch_remove(struct commit_watch *l, struct wakeup *w);

/* Adds a command's users to news. command is NULL if it could not be parsed. */
void commit_watch_note(struct commit_news *news, const Store__Command *command);

/* news NULL: wakes all. Returns false if a listener was skipped. */
bool commit_watch_notify(const struct commit_watch *l, uint64_t applied,
                         const struct commit_news *news);
