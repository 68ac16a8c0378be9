/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/fd_budget.h"

#include <limits.h>
#include <stdatomic.h>

#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/macros.h"

enum { BUDGET_STORE_MAX = 2560, BUDGET_NODE_MAX = 512, BUDGET_SHORT_MS = 600000 };

static unsigned budget_limit = INT_MAX;
static struct metric *budget_refusals;
static _Atomic uint64_t budget_refused_ms; /* the last time; 0: never */

void fd_budget_set(unsigned limit)
{
    budget_limit = limit;
    budget_refusals = metric_counter("fd_refusals_total",
                                     "Connections and files refused for lack of descriptors.");
}

unsigned fd_budget_store(void)
{
    return MIN(budget_limit / 3, (unsigned)BUDGET_STORE_MAX);
}

unsigned fd_budget_max(enum fd_budget_class which)
{
    /* The part of the node's reserve that is kept from each class. */
    static const unsigned eighths[] = {[FD_BUDGET_CLIENT] = 8,
                                       [FD_BUDGET_ADMIN] = 4,
                                       [FD_BUDGET_NODE] = 1,
                                       [FD_BUDGET_SOCKET] = 0};
    const unsigned kept = MIN(budget_limit / 8, (unsigned)BUDGET_NODE_MAX) * eighths[which] / 8;
    return budget_limit - fd_budget_store() - kept;
}

bool fd_budget_was_short(void)
{
    const uint64_t refused_ms = atomic_load(&budget_refused_ms);
    return refused_ms && monoclock_ms() - refused_ms < BUDGET_SHORT_MS;
}

bool fd_budget_admits(int fd, enum fd_budget_class which)
{
    if ((unsigned)fd < fd_budget_max(which))
        return true;
    if (!fd_budget_was_short())
        log_warn("node: too few file descriptors, refusing connections; raise LimitNOFILE",
                 LOG_U64("limit", budget_limit));
    atomic_store(&budget_refused_ms, monoclock_ms());
    if (budget_refusals)
        metric_add(budget_refusals, 1);
    return false;
}
