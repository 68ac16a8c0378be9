/* SPDX-License-Identifier: Apache-2.0 */
/* The configuration that a client reads after its login. Each handler ends the call. */
#pragma once

#include "node/soap/epas/epas_call.h"

void epas_config_get_all(struct epas_call *call);
void epas_config_get_system(struct epas_call *call);
void epas_config_get_user(struct epas_call *call);
void epas_config_get_domains(struct epas_call *call);
void epas_config_get_federated(struct epas_call *call);

/* For a list of things that cannot be stored here. */
void epas_config_get_nothing(struct epas_call *call);
