/* SPDX-License-Identifier: Apache-2.0 */
/* Fills in the lists of `presencectl sip` from this node's copy of the records. */
#pragma once

#include "admin/features/sip_admin.h"
#include "node/sip/core/sip_context.h"

/* Answers the query, now or later. The modules of a central node must be open. */
void sip_listing_run(struct sip_context *context, struct sip_admin_query *query);
