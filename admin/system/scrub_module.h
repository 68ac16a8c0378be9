/* SPDX-License-Identifier: Apache-2.0 */
/* Runs this node's scrub (replication/state/scrub.h), with its methods, and the metrics of
 * damage. Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module scrub_module;

/* Adds this node's finding on damage in its databases. Any thread. */
void scrub_module_check(struct check_report *report);
