/* SPDX-License-Identifier: Apache-2.0 */
/* The windows of one Deliver stream: how much may be unacknowledged, and how much of that may
 * be bulk data, such as directory pages, comparisons and moves.
 *
 * Chat follows the bulk data that was queued before it, so bulk data is queued only as fast as
 * the link carries it. As in BBR, the link's rate is the highest that recent acknowledgements
 * have shown, and the bulk window is what it carries in its idle delay and a few milliseconds
 * more. The idle delay is measured with one small step, when a transfer begins and then every
 * ten seconds.
 *
 * Pure. Times are monotonic microseconds. A zeroed struct is a new stream. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum {
    PEERING_PACE_FRAMES_MAX = 4096, /* unacknowledged */
    PEERING_PACE_STEP_MIN = 256,    /* bytes */
    PEERING_PACE_STEP_MAX = 128 << 10,
};

struct peering_pace_frame {
    uint64_t items, size, bulk_size;
    uint64_t sent_us;
    bool has_chat;         /* any item that is not bulk data */
    uint64_t unacked_bulk; /* bytes, once it was sent; filled in here */
};

struct peering_pace {
    uint64_t sent, acked; /* frames */
    /* By frame number. Items and sizes are totals of the stream. */
    struct peering_pace_frame frames[PEERING_PACE_FRAMES_MAX];
    uint64_t rates[2], rates_us; /* bytes per second in two periods; when the newer began */
    uint64_t first_window;       /* bytes; doubles until a queue forms, and is then 0 */
    uint64_t idle_delay_us;      /* 0: it is being measured */
    uint64_t measured_us;        /* when it was */
    uint64_t bulk_acked_us, chat_us;
    uint64_t commit_us; /* how long the last step took to be queued; set by the caller */
};

/* frame: its own items and sizes. */
void peering_pace_sent(struct peering_pace *p, struct peering_pace_frame frame);
/* frames: more than p->acked, and at most p->sent. */
void peering_pace_acked(struct peering_pace *p, uint64_t frames, uint64_t now_us);

/* Whether another frame with items may be sent. Heartbeats may always be sent. */
bool peering_pace_has_window(const struct peering_pace *p);

/* The bytes of bulk data that may be queued now, if all queued items have been sent; or 0. */
uint32_t peering_pace_budget(struct peering_pace *p, uint64_t now_us);

/* How long the oldest unacknowledged frame takes on a link of 128 kbit/s. */
uint64_t peering_pace_transfer_ms(const struct peering_pace *p);
