/* SPDX-License-Identifier: Apache-2.0 */
/* Batching of binds and resumptions during a login storm.
 *
 * Each needs a commit and messages to all nodes, and most of that cost is per packet, sync and
 * wake-up. So while logins follow each other closely and more are in progress, they wait and
 * continue together. A batch ends at the next multiple of LOGIN_BATCH_MS on the wall clock, so
 * that all workers and nodes share commits. It ends earlier when it is full or no other login
 * can join it. A single login never waits.
 *
 * Pure: plain data of one worker; a zeroed struct is valid. Times are wall clock times. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum {
    LOGIN_BATCH_MS = 80,
    LOGIN_BATCH_STORM_MS = 200, /* a storm: less than this between two logins */
    LOGIN_BATCH_MAX = 32,
};

struct login_batch {
    void *logins[LOGIN_BATCH_MAX]; /* in order of arrival */
    size_t count;
    size_t coming_count; /* logins in earlier steps; the caller counts them */
    uint64_t last_ms;    /* of the last login_batch_add() */
};

/* Adds a login. Returns the time until the batch ends. After 0, take all logins at once. */
uint64_t login_batch_add(struct login_batch *b, void *login, uint64_t now_ms);

/* Removes a login, if it is in the batch. */
void login_batch_remove(struct login_batch *b, const void *login);

/* Removes and returns the oldest login; NULL: none. */
void *login_batch_take(struct login_batch *b);
