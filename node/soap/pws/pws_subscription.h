/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions: an end user's list of contacts, whose changes are announced to an endpoint
 * (pws_callback.h). Each handler ends the call. */
#pragma once

#include "node/soap/pws/pws_call.h"

void pws_subscription_subscribe(struct pws_call *call);
void pws_subscription_unsubscribe(struct pws_call *call);

/* Answers with the contacts that changed since the last fetch; with all, if another node has
 * served the subscription meanwhile. */
void pws_subscription_fetch(struct pws_call *call);

/* Whether its session or its endpoint has ended. */
bool pws_subscription_is_orphan(const struct pws_entry *subscription);
