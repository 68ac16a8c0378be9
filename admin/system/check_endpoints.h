/* SPDX-License-Identifier: Apache-2.0 */
/* The family "endpoints": collects every server that clients are given, for check_reach.h.
 * Threads: the check thread. */
#pragma once

#include "cluster/services/core/check_report.h"

void check_endpoints_run(struct check_report *report);
