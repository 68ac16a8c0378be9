/* SPDX-License-Identifier: Apache-2.0 */
/* Callbacks: notify a subscription's endpoint that there is presence to fetch.
 *
 * One node, the notifier, sends them. It is the node that last served the subscription, so a
 * change that reaches it after a fetch always causes another callback. After a callback, the
 * next one waits until the application fetches, or for a minute. Each endpoint has its own
 * queue, connections and retry timer. If it is up and refuses a callback, only that
 * subscription waits.
 *
 * Threads: the service's loop. */
#pragma once

#include "node/soap/pws/pws_store.h"

/* After a change of the subscription or its notifier: watches its contacts if this node needs
 * them, and calls back if that is due. asks: see pws_watch_set(). */
void pws_callback_update(struct pws_entry *subscription, bool asks);

/* Makes this node the notifier, for as long as the subscription lasts. */
void pws_callback_take_over(const struct pws_entry *subscription);

bool pws_callback_is_notifier(const struct pws_entry *subscription);

/* The application has fetched all changes. */
void pws_callback_fetched(struct pws_entry *subscription);

/* Starts or updates the subscription's watch, without calling back. */
void pws_callback_watch(struct pws_entry *subscription, bool asks);
