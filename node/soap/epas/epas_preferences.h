/* SPDX-License-Identifier: Apache-2.0 */
/* The properties that clients store with set-user-config.
 *
 * They are one element of the user's private XML storage (XEP-0049), so they count against that
 * quota and are exported and deleted with the user. */
#pragma once

#include "node/soap/epas/epas_call.h"

/* Adds the stored properties to the response. */
void epas_preferences_write(struct epas_call *call);

/* The handler of set-user-config. An empty value deletes a property. */
void epas_preferences_set(struct epas_call *call);

/* The handler of search-profile: the properties that other users have marked as public. */
void epas_preferences_search(struct epas_call *call);
