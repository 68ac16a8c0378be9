/* SPDX-License-Identifier: Apache-2.0 */
/* Endpoints: the URLs at which an application receives callbacks. Each handler ends the
 * call. */
#pragma once

#include "node/soap/pws/pws_call.h"

/* Two nodes may assign the same ID at once. The node that loses retries, up to this many
 * times. */
enum { PWS_ENDPOINT_ID_ATTEMPTS = 16 };

void pws_endpoint_register(struct pws_call *call);
void pws_endpoint_unregister(struct pws_call *call);

/* The calling application's endpoint; otherwise ends the call and returns NULL. */
struct pws_entry *pws_endpoint_find(struct pws_call *call, uint32_t id);
