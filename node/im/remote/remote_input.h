/* SPDX-License-Identifier: Apache-2.0 */
/* Ordered input queue for stanzas from a remote domain (remote_domain.h). Persistent messages
 * and subscription stanzas go into the log. For the same user, transient and persistent stanzas
 * wait for each other, so messages stay in order and a contact's presence never overtakes its
 * `subscribed`.
 *
 * Threads: the queue's worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/span.h"
#include "node/im/stream/order_barrier.h"
#include "presenced/store/v1/store.pb-c.h"

struct remote_input;
struct im_worker;
struct actor_msg;
struct packet;

/* Initialize `worker` and the callbacks. The queue must outlive its proposals in flight; the
 * worker waits for them. */
struct remote_input_queue {
    struct im_worker *worker;
    struct remote_input *first, *last;
    size_t count;
    uint64_t last_index;                  /* log index of the newest applied entry */
    struct order_barrier_log barrier_log; /* recent transient stanzas */
    struct wheel_timer retry;             /* while it is set, nothing is proposed */
    /* A transient stanza may proceed. Takes ownership of n, whose after_index is set. */
    void (*pass)(void *arg, struct actor_msg *n);
    void (*counted)(void *arg); /* count has changed */
    void *arg;
};

/* Queues a message for a local user that goes through the log, such as a transient one for the
 * compliance record. It bounces if it is refused. */
void remote_input_message(struct remote_input_queue *q, struct packet *p);
/* Queues a transient stanza. Takes ownership of n. */
void remote_input_live(struct remote_input_queue *q, struct actor_msg *n);

typedef void (*remote_input_refused_fn)(struct im_worker *w, const Peering__Item *item,
                                        const Store__Result *result);
/* Queues a copy of a FEDERATION_RECEIVE for a user or room. Without a leader it waits, because
 * its sender considers it delivered. */
void remote_input_federated(struct remote_input_queue *q, struct span target, struct span id,
                            const Store__PeerChange *change, remote_input_refused_fn refused);
