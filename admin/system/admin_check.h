/* SPDX-License-Identifier: Apache-2.0 */
/* CheckService: diagnostic checks, each finding with a suggested fix.
 *
 * Checks come in families: those of admin_check.c, and those of the modules
 * (admin_module.h). */
#pragma once

#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/rpc_call.h"

struct admin_api;
struct admin_check; /* one run */

#define ADMIN_CHECK_PASS PRESENCED__ADMIN__V1__FINDING__STATE__PASS
#define ADMIN_CHECK_WARN PRESENCED__ADMIN__V1__FINDING__STATE__WARN
#define ADMIN_CHECK_FAIL PRESENCED__ADMIN__V1__FINDING__STATE__FAIL

/* A module's family runs only on a full node of an initialised cluster. Families may share a
 * name. */
struct admin_check_family {
    const char *name;
    void (*run)(struct admin_check *c);
    bool is_on_loop; /* otherwise on the check thread, where it may block for seconds */
};

/* Adds a finding. id: static, "family.what". fix is copied and may be NULL. */
void admin_check_found(struct admin_check *c, const char *id,
                       Presenced__Admin__V1__Finding__State state, const char *fix,
                       const char *format, ...) __attribute__((format(printf, 5, 6)));

/* Lets a family on the loop wait asynchronously. The run continues once every hold is released.
 * Admin loop only. */
void admin_check_hold(struct admin_check *c);
void admin_check_release(struct admin_check *c);

struct admin_api *admin_check_api(const struct admin_check *c);
const Presenced__Admin__V1__RunChecksRequest *admin_check_request(const struct admin_check *c);

void admin_check_run(struct rpc_call *call, const ProtobufCMessage *request);
