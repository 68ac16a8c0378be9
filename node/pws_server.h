/* SPDX-License-Identifier: Apache-2.0 */
/* The thread of the Presence Web Service, with ports 8083 and 8082. Every full node of a
 * central cluster runs it, also without a listener: it keeps a copy of the state and sends
 * callbacks.
 *
 * Threads: the main thread, unless stated. */
#pragma once

#include "node/web/web_context.h"

struct im;
struct node_monitor;
struct pws_admin_query;
struct pws_server;

/* Opens the listeners and starts the thread. context is copied; its loop and auth are ignored.
 * If a default port is in use, a message is appended to `warning`. On failure one is appended
 * to `why`, and *ret_server must still be halted and freed. */
int pws_server_open(const struct web_context *context, struct pws_server **ret_server,
                    struct strbuf *warning, struct strbuf *why);

/* Call once the workers are running; until then requests get 503. */
void pws_server_serve(struct pws_server *server, struct im *im);

/* Registers the loop and the TLS context for supervision. */
void pws_server_watch(struct pws_server *server, struct node_monitor *watch);

/* Reloads the certificate. On failure the old one stays in use. */
int pws_server_reload(struct pws_server *server, struct strbuf *why);

/* Takes a query of the admin API (admin_hooks.h). Any thread, after pws_server_serve(). */
int pws_server_ask(struct pws_server *server, struct pws_admin_query *query);

/* Stops serving, and then calls closed() on the loop `home`. The workers must run until
 * then. */
void pws_server_close(struct pws_server *server, struct loop *home, void (*closed)(void *arg),
                      void *arg);

/* Waits for the thread, closing first if necessary. NULL is allowed. */
void pws_server_halt(struct pws_server *server);

/* After the halt, once nothing posts to the loop any more. NULL is allowed. */
void pws_server_free(struct pws_server *server);
