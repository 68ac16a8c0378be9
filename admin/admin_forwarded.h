/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the admin calls that other nodes forward (core/admin_fanout.h), as in-process calls
 * with the administrator's role.
 *
 * Threads: any. */
#pragma once

struct admin_server;
struct cluster;

/* Starts serving them. cluster may be NULL; halt it before you free the server. */
void admin_forwarded_serve(struct cluster *cluster, struct admin_server *server);
