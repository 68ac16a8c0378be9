/* SPDX-License-Identifier: Apache-2.0 */
/* The findings of `presencectl check` about telephony clusters: the status of each, and its
 * users compared with those of this central cluster. It queries the clusters over AXL, in
 * parallel. Threads: the admin loop. */
#pragma once

#include "cluster/services/core/check_report.h"

void telephony_audit_clusters(struct check_report *c);
