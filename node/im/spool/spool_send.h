/* SPDX-License-Identifier: Apache-2.0 */
/* Sends a message through the spool (spool.h): checks it against the local state, stores it,
 * and gives the recipient an early copy.
 *
 * Threads: the given worker. */
#pragma once

#include <stdint.h>

struct im_worker;
struct packet;

/* See Spooled in spool_store.proto. */
struct spool_send_options {
    uint64_t session_epoch;
    bool was_proposed, may_be_resent;
    bool has_no_copy; /* the recipient gets no early copy */
};

/* refusal: NULL, or a reason of frontend.h. sequence: 0 for a refusal or a duplicate. */
typedef void (*spool_send_done_fn)(void *arg, const char *refusal, uint64_t sequence);

/* Whether messages must go through the spool now: there is no quorum, or older ones wait. */
bool spool_send_is_required(const struct im_worker *w);

/* Why the store would refuse the message, as a reason of frontend.h; or NULL. */
const char *spool_send_refusal(struct im_worker *w, const struct packet *p);

/* p has its identity (sender_id and n), and is copied. done() is called once, asynchronously,
 * in the order of the calls. The sender's carbons are the caller's to send. */
void spool_send_message(struct im_worker *w, const struct packet *p,
                        struct spool_send_options options, spool_send_done_fn done, void *arg);
