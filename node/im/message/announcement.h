/* SPDX-License-Identifier: Apache-2.0 */
/* Administrator announcements: immediate broadcasts, the message of the day and the welcome
 * message. Each node sends them to its own sessions, driven by the Raft log.
 *
 * Threads: the owning worker. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct session;

/* Sends an announcement from the change feed to all sessions of the worker. */
void announcement_deliver(struct im_worker *w, const Store__Announce *announce);

/* On initial presence: sends the announcements that the user has not yet received. */
void announcement_on_login(struct session *s);
