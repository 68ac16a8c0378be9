/* SPDX-License-Identifier: Apache-2.0 */
/* Intake: what a session's client sent, on its way to have its effect: durable commands into
 * the log in order, live stanzas to other users (held.h). Each is a work until then (work.h).
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/mailbox.h"
#include "base/span.h"
#include "node/im/session.h"
#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct packet;
struct presence;
struct work;

/* The whole of session_send() and session_subscribe(). */
void intake_packet(struct session *s, uint64_t n, struct packet *p);
void intake_subscription(struct session *s, uint64_t n, struct presence *p);

/* A durable request. Takes over the command: every field from malloc(), no origin yet. */
void intake_command(struct session *s, uint64_t n, Store__Command *command, struct span ticket,
                    session_done_fn done);

/* Proposes what may be proposed. */
void intake_pump(struct session *s);
/* What held something up is over. */
void intake_go_on(struct session *s);
/* After a change of the inbound: tells the front, wakes who waits. */
void intake_moved(struct session *s);
/* The stream is gone: what only it could finish counts as finished. */
void intake_abandon(struct session *s);
/* A work that never entered the log: its client is told. Then it is done with. */
void intake_refuse(struct work *work, int rc);
void intake_settle(struct work *work);

/* At the end: drops what was never proposed. */
void intake_drop(struct session *s);
