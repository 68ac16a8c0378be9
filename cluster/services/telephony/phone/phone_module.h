/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module of phone presence: gateways, ACLs, TLS peers, trunks and lines. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module phone_module;

/* Fills the status and the reason of a SipTrunk. Any thread. */
void phone_module_complete_trunk(struct services_context *services, void *object,
                                 struct arena *arena);
