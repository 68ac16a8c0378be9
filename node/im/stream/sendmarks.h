/* SPDX-License-Identifier: Apache-2.0 */
/* Send marks. A message to a resumable client is written only after its mark is applied. The
 * marks of all sessions of a worker are proposed in one batch per loop iteration, with several
 * batches in flight so that a mark seldom waits for earlier ones. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/event/wheel.h"
#include "node/im/session/session.h"

struct im_worker;

enum {
    SENDMARKS_BATCH_MAX = 1024,
    SENDMARKS_FLIGHTS_MAX = 4, /* batches; a slow disk makes them larger, not more numerous */
};

struct sendmarks_mark {
    char session_id[SESSION_ID_SIZE];
    uint64_t epoch, seq, message;
    bool is_early; /* the stanza was an early copy of the message */
};

struct sendmarks {
    struct im_worker *worker;
    struct sendmarks_mark *waiting; /* to be proposed */
    size_t count, capacity, flight_count;
    struct message turn; /* proposes at the end of the loop iteration */
    bool is_turn_asked;
    struct wheel_timer retry;
};

void sendmarks_open(struct sendmarks *m, struct im_worker *w);
void sendmarks_add(struct sendmarks *m, const struct session *s, uint64_t seq,
                   uint64_t message);
void sendmarks_add_early(struct sendmarks *m, const struct session *s, uint64_t seq,
                         uint64_t message);
void sendmarks_done(struct sendmarks *m); /* nothing may be in flight */
