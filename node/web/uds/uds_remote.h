/* SPDX-License-Identifier: Apache-2.0 */
/* clusterUser at the remote clusters that an administrator has entered, for users that neither
 * this cluster nor ILS knows. All are asked at once, and the first that finds the user wins. A
 * request that came from another cluster is not passed on. If none finds the user and one is
 * unreachable, the answer is 503.
 *
 * Threads: the services loop. */
#pragma once

#include "node/web/uds/uds_call.h"

struct uds_remote *uds_remote_new(struct loop *loop);
void uds_remote_free(struct uds_remote *remote);

/* Takes ownership of the call and returns true, unless there is no cluster to query. */
bool uds_remote_ask(struct uds_call *call, const char *parameter, struct span name);
