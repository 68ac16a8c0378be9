/* SPDX-License-Identifier: Apache-2.0 */
/* Receives a user's messages and subscription requests on a hub's loop, one at a time, for a
 * client without a stream, such as a SIP registration.
 *
 * A receiver is a session that takes messages without showing presence. It first gets the
 * messages in the inbox. A stored message leaves the inbox only after hub_receiver_next().
 *
 * Threads: the hub's loop. Callbacks are asynchronous, and may stop the receiver. */
#pragma once

#include "base/util/span.h"
#include "node/im/core/packet.h"

struct hub_receiver;
struct im_hub;

struct hub_receiver_config {
    struct span user, resource; /* a session with that resource on any node is replaced */
    const char *protocol;       /* static; for the session list */
    struct span address;        /* of the client; for the session list */
    /* Their arguments are borrowed until hub_receiver_next(). p->stamp_us is set only if the
     * message was delayed. */
    void (*message)(void *arg, const struct packet *p);
    void (*subscription_request)(void *arg, struct span subscriber);
    /* The session could not be bound, or has ended. Call hub_receiver_stop(). */
    void (*ended)(void *arg);
    void *arg;
};

struct hub_receiver *hub_receiver_start(struct im_hub *hub,
                                        const struct hub_receiver_config *config);

/* The current message or request is handled. The next may be passed on at once. */
void hub_receiver_next(struct hub_receiver *r);

/* The same, but the client has refused the message: see session_refused(). */
void hub_receiver_refuse(struct hub_receiver *r, bool is_first);

/* Frees it. Messages that were not handled stay in the inbox. Accepts NULL. */
void hub_receiver_stop(struct hub_receiver *r);
