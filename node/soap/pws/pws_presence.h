/* SPDX-License-Identifier: Apache-2.0 */
/* Setting and polling presence. The presence that a session sets becomes publications
 * (publication.h), one for each tuple ID. Each handler ends the call. */
#pragma once

#include "node/im/hub/hub_publish.h"
#include "node/soap/pws/pws_call.h"

void pws_presence_set(struct pws_call *call);
void pws_presence_poll(struct pws_call *call);

/* Gives the call's session an available device, until it expires. done gets the call. */
void pws_presence_publish_available(struct pws_call *call, hub_publish_done_fn done);

/* Withdraws a session's publications; for an application, those of its users. Then calls done,
 * which may be NULL, asynchronously. */
void pws_presence_withdraw(struct pws_service *service, const Live__PwsRecord *session,
                           void (*done)(void *arg), void *arg);

/* Start a reply with a list of contacts' presence, and add to it. */
void pws_presence_begin_list(struct pws_call *call, size_t count);
void pws_presence_write(struct pws_call *call, const struct pws_contact *contact);
