/* SPDX-License-Identifier: Apache-2.0 */
/* The threads on which searches and exports read the state. They have a low priority, and are
 * started at the first use. Threads: the admin loop. */
#pragma once

#include "base/event/pool.h"
#include "cluster/services/core/services_module.h"

enum {
    COMPLIANCE_WORK_EXPORTS_MAX = 2, /* each has a thread to itself; one more is for searches */
    COMPLIANCE_WORK_WAITING_MAX = 6,
};

/* Embed it, and set the callbacks. */
struct compliance_work {
    struct pool_job job;
    struct services_context *services;
    void (*run)(struct compliance_work *work);  /* on one of the threads */
    void (*done)(struct compliance_work *work); /* then on the admin loop, also at shutdown */
};

/* Returns 0; or ERR_FULL or another error, and calls nothing. */
int compliance_work_submit(struct services_context *services, struct compliance_work *work);

extern const struct services_module compliance_work_module;
