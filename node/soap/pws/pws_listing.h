/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the admin API's queries (admin/features/pws_admin.h). Threads: the service's loop. */
#pragma once

#include "admin/features/pws_admin.h"
#include "node/soap/pws/pws_service.h"

void pws_listing_run(struct pws_service *service, struct pws_admin_query *query);
