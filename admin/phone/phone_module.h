/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module of phone presence: gateways, ACLs, TLS peers, trunks and lines. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module phone_module;

/* Fills the status and the reason of a SipTrunk. Any thread. */
void phone_module_complete_trunk(struct admin_api *api, void *object, struct arena *arena);
