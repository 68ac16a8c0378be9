/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the audit records of contacts that a wall has refused (read_wall.h).
 *
 * The leader records the refusals of the log, from the change feed. Any other refusal is
 * recorded where it happens. Within a minute, a worker records each sender and recipient once,
 * and at most WALL_AUDIT_MAX of them; one more record counts the rest. Without a quorum there
 * is only the log line.
 *
 * Threads: the given worker. */
#pragma once

#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/hashmap.h"
#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct packet;

enum { WALL_AUDIT_MAX = 200 };

struct wall_audit {
    struct hashmap recorded; /* sender, NUL, recipient; in this minute */
    uint64_t omitted_count;
    uint64_t last_us; /* a record's name is made from its time */
    struct wheel_timer minute;
};

/* what: "message", "request", "presence", "subscription", "invitation" or "room". */
void wall_audit_add(struct im_worker *w, struct span from, struct span to, const char *what);
/* Takes a WALL_REFUSAL row. */
void wall_audit_feed_row(struct im_worker *w, const Store__FeedRow *row);

/* Whether a wall stops the packet. If so, records it, unless it is an answer or has no content.
 */
bool wall_audit_refuses(struct im_worker *w, const struct packet *p);

void wall_audit_close(struct im_worker *w);
