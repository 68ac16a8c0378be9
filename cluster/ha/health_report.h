/* SPDX-License-Identifier: Apache-2.0 */
/* Encoding of the health report that a node sends to the others (presenced.link.v1.Live).
 * Pure. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

struct cluster_report;
struct replica_status;

/* Initializes a report from the replica's status. */
void health_report_fill(const struct replica_status *status, const char *version,
                        struct cluster_report *ret_report);

/* Adds the message; now_us: the node's wall clock. */
void health_report_pack(const struct cluster_report *report, uint64_t now_us,
                        struct strbuf *out);

/* Decodes another node's report; long strings are truncated. ERR_PROTOCOL or ERR_TOO_BIG for an
 * invalid report or one of a newer kind. */
int health_report_unpack(struct span message, struct cluster_report *ret_report,
                         uint64_t *ret_now_us);
