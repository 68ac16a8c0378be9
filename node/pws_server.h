/* SPDX-License-Identifier: Apache-2.0 */
/* The thread of the Presence Web Service, with ports 8083 and 8082. Every full node of a
 * central cluster runs it, also without a listener: it keeps a copy of the state and sends
 * callbacks. The workers must run until the thread has closed.
 *
 * Threads: the main thread, unless stated. */
#pragma once

#include "node/web/web_context.h"

struct im;
struct service_thread_set;
struct pws_admin_query;
struct pws_server;

/* Opens the listeners and starts the thread. context is copied; its loop and auth are ignored.
 * If a default port is in use, a message is appended to `warning`. On failure one is appended
 * to `why`, and *ret_server must still be freed. */
int pws_server_open(const struct web_context *context, struct service_thread_set *threads,
                    struct pws_server **ret_server, struct strbuf *warning, struct strbuf *why);

/* Call once the workers are running; until then requests get 503. */
void pws_server_serve(struct pws_server *server, struct im *im);

/* Takes a query of the admin API (admin_hooks.h). Any thread, after pws_server_serve(). */
int pws_server_ask(struct pws_server *server, struct pws_admin_query *query);

/* After service_thread_free_all(). NULL is allowed. */
void pws_server_free(struct pws_server *server);
