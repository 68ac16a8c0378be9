/* SPDX-License-Identifier: Apache-2.0 */
/* The methods of IlsService (ils.proto). Any node answers them from its replica; only the
 * registration of a cluster needs a quorum.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/ils/ils_server.h"

struct metric;

extern const struct rpc_table ils_methods_table;

/* Answers the connection's Watch call if the clusters have changed or the call has timed
 * out. */
void ils_methods_answer_watch(struct ils_conn *c);

/* Counts the refused Hello calls. */
struct metric *ils_methods_refusals(void);
