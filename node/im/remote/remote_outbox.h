/* SPDX-License-Identifier: Apache-2.0 */
/* Durable outbox for an external component. The log keeps each message until the component has
 * it. The node with the active connection delivers in log order and records its position in the
 * log. A node that takes over starts after that position, so delivery is at least once: the
 * most recent messages may be repeated.
 *
 * Threads: the queue's worker. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/event/wheel.h"

struct im_worker;
struct packet;

struct remote_outbox {
    struct im_worker *worker;
    const char *domain;                                          /* borrowed */
    uint64_t handed_to, confirmed_to, reporting_to, reported_to; /* log indexes */
    struct wheel_timer again;
    bool is_telling;
    void (*hand)(void *arg, const struct packet *p);
    void *arg;
};

void remote_outbox_open(struct remote_outbox *q, struct im_worker *w, const char *domain);
/* Nothing may be in flight. */
void remote_outbox_done(struct remote_outbox *q);

/* This node becomes active: delivers the backlog. */
void remote_outbox_begin(struct remote_outbox *q);
/* Handles a message from the change feed. */
void remote_outbox_put(struct remote_outbox *q, const struct packet *p);
/* With xmpp.component_ping: the component has read the messages up to this index. */
void remote_outbox_confirm(struct remote_outbox *q, uint64_t index);
