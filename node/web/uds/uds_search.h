/* SPDX-License-Identifier: Apache-2.0 */
/* The UDS directory: search by prefix, and lookup of many users at once. Disabled users are not
 * listed. */
#pragma once

#include "node/web/uds/uds_call.h"

void uds_search_users(struct uds_call *call);   /* GET users */
void uds_search_resolve(struct uds_call *call); /* POST private/users */
