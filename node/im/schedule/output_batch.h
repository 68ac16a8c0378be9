/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when presence, PEP events and room messages are written to their sessions. A write
 * costs far more than a stanza, so stanzas should share one.
 *
 * On a quiet worker they are written at once. A large fan-out continues as a task of the
 * scheduler. While bulk work waits anywhere in the cluster (load_probe.h), presence and events
 * stay in the session's backlog, where a newer status replaces an older one. Any other stanza
 * for the session takes them along. Room messages stay only while many of their senders wait
 * anyway.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/list.h"
#include "node/im/schedule/scheduler.h"

struct im_worker;
struct session;

enum {
    OUTPUT_BATCH_SESSIONS = 128, /* that are written to at once in one iteration of the loop */
    OUTPUT_BATCH_STANZAS = 64,   /* a session's backlog that waits no longer */
    OUTPUT_BATCH_WAIT_MS = 1000,
    OUTPUT_BATCH_WAIT_MAX_MS = 10000,
    OUTPUT_BATCH_WRITE_RATE = 400, /* batches a second, in a long busy period */
    OUTPUT_BATCH_MESSAGE_WAIT_MS = 250,
};

enum output_batch_urgency {
    OUTPUT_BATCH_DUE,
    OUTPUT_BATCH_MESSAGE,
    OUTPUT_BATCH_STATUS,
    OUTPUT_BATCH_URGENCIES
};

TAILQ_HEAD(output_batch_list, session);

/* A session's part. A zeroed struct is valid. */
struct output_batch_place {
    TAILQ_ENTRY(session) entry;
    struct output_batch_list *list; /* NULL: nothing waits */
    uint64_t since_ms, written_ms;
};

struct output_batch {
    struct output_batch_list lists[OUTPUT_BATCH_URGENCIES];
    uint64_t counted_ms;
    unsigned written_count; /* sessions, at that loop time */
    struct scheduler_task task;
    struct wheel_timer timer;
};

void output_batch_open(struct im_worker *w);

/* Writes all that waits. */
void output_batch_close(struct im_worker *w);

/* Call after queueing a stanza of a fan-out. Returns true if session_output_pump() will be
 * called later. */
bool output_batch_defers(struct session *s, enum output_batch_urgency urgency);

/* The session is being pumped, or ends. */
void output_batch_forget(struct session *s);

/* A stanza was written to the session. */
void output_batch_wrote(struct session *s);

/* How long a status may wait on a worker that has been busy for busy_ms. The wait grows with
 * both arguments, from OUTPUT_BATCH_WAIT_MS to OUTPUT_BATCH_WAIT_MAX_MS. In a long burst,
 * nearly every stanza would otherwise have its own write. */
uint64_t output_batch_status_wait_ms(uint64_t session_count, uint64_t busy_ms);
