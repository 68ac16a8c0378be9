/* SPDX-License-Identifier: Apache-2.0 */
/* Session input: proposes a client's durable commands to the log in order, and routes its
 * transient stanzas to other users (held.h). Each is a pending operation (work.h) until it
 * takes effect. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/util/span.h"
#include "node/im/session/session.h"
#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct packet;
struct presence;
struct work;

/* Implement session_send() and session_subscribe(). */
void intake_packet(struct session *s, uint64_t n, struct packet *p);
void intake_subscription(struct session *s, uint64_t n, struct presence *p);

/* Queues a durable request. Takes ownership of command, whose fields must all come from
 * malloc() and whose origin is not yet set. */
void intake_command(struct session *s, uint64_t n, Store__Command *command, struct span ticket,
                    session_done_fn done);

/* Proposes everything that is ready. */
void intake_pump(struct session *s);
/* Continues after a blocking condition has cleared. */
void intake_go_on(struct session *s);
/* Call after the inbound state changes: notifies the front end and wakes waiters. */
void intake_moved(struct session *s);
/* The stream is gone: stanzas that only it could finish count as finished. */
void intake_abandon(struct session *s);
/* intake_refuse() sends the client an error for a work that never entered the log;
 * intake_settle() then completes it. */
void intake_refuse(struct work *work, int rc);
void intake_settle(struct work *work);

/* At session end: drops what was never proposed. */
void intake_drop(struct session *s);
