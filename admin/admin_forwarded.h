/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the admin calls that other nodes forward (core/admin_fanout.h), as in-process calls
 * with the administrator's role.
 *
 * Threads: any. */
#pragma once

struct admin_server;
struct cluster;

/* Starts serving them, or with server NULL stops. cluster may be NULL. */
void admin_forwarded_serve(struct cluster *cluster, struct admin_server *server);
