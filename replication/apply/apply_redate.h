/* SPDX-License-Identifier: Apache-2.0 */
/* Dates back the rows of a period in which the log's time was ahead (apply_time.h).
 *
 * A wrong timestamp is lowered by the error that the period had at its end, but not below the
 * row before it. If the log's time stood still or the cluster was off meanwhile, the new date
 * is later than the true one, so nothing expires early. */
#pragma once

#include <stddef.h>

#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* Handles up to max rows and updates the period's progress. Returns whether it is done. */
bool apply_redate_step(struct apply *a, Store__WrongPeriod *period, size_t max);
