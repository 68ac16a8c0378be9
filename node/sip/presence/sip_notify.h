/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the NOTIFY requests of a subscription: one at a time, each with the newest state, at
 * the rate that the watcher and sip.notify_interval allow (RFC 6446), and none for a state that
 * the watcher has (RFC 5839).
 *
 * Subscriptions that are ready wait in a queue, and a loop iteration serves a few of them. So
 * changes coalesce under load, and responses are read before they overflow the socket. */
#pragma once

#include "node/sip/presence/sip_subscription.h"

void sip_notify_open(struct sip_notifier *notifier);

/* After the subscriptions were dropped. */
void sip_notify_close(struct sip_notifier *notifier);

/* The state may have changed. */
void sip_notify_changed(struct sip_subscription *s);

/* Re-evaluates the subscription after any change to it. Never sends synchronously. */
void sip_notify_schedule(struct sip_subscription *s);

/* Cancels the request and the timer. */
void sip_notify_stop(struct sip_subscription *s);

/* Takes the Suppress-If-Match of a SUBSCRIBE, which may be SPAN_NONE, and makes a NOTIFY due.
 * Returns whether the condition is known to hold. */
bool sip_notify_set_condition(struct sip_subscription *s, const struct sip_dialog *dialog,
                              struct span condition);
