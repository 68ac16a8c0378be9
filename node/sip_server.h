/* SPDX-License-Identifier: Apache-2.0 */
/* The SIP front end of a node: one thread with the sockets, the transactions and the modules of
 * sip_modules.h. A witness has none, nor has a node with both SIP listeners disabled.
 *
 * The workers must run until the thread has closed. Registrations and dialogs then stay in the
 * cluster, for the other nodes to adopt.
 *
 * Threads: the main thread, unless stated. */
#pragma once

#include "base/util/strbuf.h"
#include "node/sip/core/sip_context.h"

struct service_thread_set;
struct sip_admin_query;
struct sip_server;

/* Opens the listeners and starts the thread. Copies node, replica, cluster, admin and
 * credentials from context. On failure a message is appended to `why`, and *ret_server must
 * still be freed. */
int sip_server_open(const struct sip_context *context, struct service_thread_set *threads,
                    struct sip_server **ret_server, struct strbuf *why);

/* Call once the workers are running; until then requests get 503. Both arguments are
 * borrowed. */
void sip_server_serve(struct sip_server *server, struct im *im, const char *domain);

/* A warning about default listeners that could not be opened; "" if none. Any thread. */
const char *sip_server_warning(const struct sip_server *server);

/* Takes a query of the admin API (admin_hooks.h). Any thread, after sip_server_serve(). */
int sip_server_list(struct sip_server *server, struct sip_admin_query *query);

/* After service_thread_free_all(). NULL is allowed. */
void sip_server_free(struct sip_server *server);
