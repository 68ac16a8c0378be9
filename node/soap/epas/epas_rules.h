/* SPDX-License-Identifier: Apache-2.0 */
/* Presence rules, which authorize watchers. The rule "allowed" is the roster's granted and
 * pre-approved subscriptions (RFC 6121); "politeblocking" is the block list (XEP-0191). Each
 * handler ends the call. */
#pragma once

#include "node/soap/epas/epas_call.h"

void epas_rules_get(struct epas_call *call);
void epas_rules_change(struct epas_call *call); /* add-acl, delete-acl */
void epas_rules_get_policy(struct epas_call *call);

/* The name of the rule for a watcher who matches neither. */
const char *epas_rules_policy(const struct epas_call *call);
