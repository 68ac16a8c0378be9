/* SPDX-License-Identifier: Apache-2.0 */
/* Delivers contacts' subscription stanzas to a user's sessions (RFC 6121, 3).
 *
 * Threads: the user's worker. */
#pragma once

#include <stdbool.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct session;
struct user;

/* Repeats the contact's request, if one is pending. arg: the session. Returns true, as a
 * visitor of read_roster_subscriptions(). */
bool subscription_notify_pending(struct span contact, const Store__RosterRow *row, void *arg);

/* Delivers the stanza of a SUBSCRIPTION feed row to all available sessions, or to one. */
void subscription_notify_user(struct user *u, const Store__FeedRow *row);
void subscription_notify_session(struct session *s, const Store__FeedRow *row);
