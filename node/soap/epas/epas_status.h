/* SPDX-License-Identifier: Apache-2.0 */
/* The operations that report on the cluster and on logins, and the options that a user has in
 * Cisco's service but an administrator has here. */
#pragma once

#include "node/soap/epas/epas_call.h"

void epas_status_get_cluster(struct epas_call *call);

/* An application may ask about any user, a user only about their own sessions. */
void epas_status_get_logins(struct epas_call *call);

void epas_status_get_calendaring(struct epas_call *call);
void epas_status_get_phone_preference(struct epas_call *call);

/* Each succeeds only for the value that is in effect. */
void epas_status_set_calendaring(struct epas_call *call);
void epas_status_set_phone_preference(struct epas_call *call);
void epas_status_set_privacy_policy(struct epas_call *call);
