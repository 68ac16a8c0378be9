/* SPDX-License-Identifier: Apache-2.0 */
/* The SIP front end of a node: one thread with the sockets, the transactions and the modules of
 * sip_modules.h. A witness has none, nor has a node with both SIP listeners disabled.
 *
 * Threads: the main thread, unless stated. */
#pragma once

#include "base/util/strbuf.h"
#include "node/sip/core/sip_context.h"

struct node_monitor;
struct sip_admin_query;
struct sip_server;

/* Opens the listeners and starts the thread. Copies node, replica, cluster, admin and
 * credentials from context. On failure a message is appended to `why`, and *ret_server must
 * still be halted and freed. */
int sip_server_open(const struct sip_context *context, struct sip_server **ret_server,
                    struct strbuf *why);

/* Call once the workers are running; until then requests get 503. Both arguments are
 * borrowed. */
void sip_server_serve(struct sip_server *server, struct im *im, const char *domain);

/* Registers the loop and the TLS contexts for supervision. */
void sip_server_watch(struct sip_server *server, struct node_monitor *watch);

/* Reloads the certificate. On failure the old one stays in use. */
int sip_server_reload(struct sip_server *server, struct strbuf *why);

/* A warning about default listeners that could not be opened; "" if none. Any thread. */
const char *sip_server_warning(const struct sip_server *server);

/* Takes a query of the admin API (admin_hooks.h). Any thread, after sip_server_serve(). */
int sip_server_list(struct sip_server *server, struct sip_admin_query *query);

/* Stops serving, and then calls closed() on the loop `home`. The workers must run until then.
 * Registrations and dialogs stay in the cluster, for the other nodes to adopt. */
void sip_server_close(struct sip_server *server, struct loop *home, void (*closed)(void *arg),
                      void *arg);

/* Waits for the thread, closing first if necessary. NULL is allowed. */
void sip_server_halt(struct sip_server *server);

/* After the halt, once nothing posts to the loop any more. NULL is allowed. */
void sip_server_free(struct sip_server *server);
