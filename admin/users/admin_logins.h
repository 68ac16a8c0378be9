/* SPDX-License-Identifier: Apache-2.0 */
/* LoginService: the recent logins of all nodes, and their throttles. Threads: the admin loop.
 */
#pragma once

#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/person.pb-c.h"

extern const struct services_module admin_logins_module;

/* This node's newest `max` events and its throttles for a user, in the call's arena. */
Admin__LoginList *admin_logins_of(struct rpc_call *call, const Admin__EndUser *user,
                                  size_t max);

/* Adds another node's list, which may be NULL, and keeps the newest `max` events. */
void admin_logins_merge(struct rpc_call *call, Admin__LoginList *list,
                        const Admin__LoginList *other, size_t max);
