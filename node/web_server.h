/* SPDX-License-Identifier: Apache-2.0 */
/* The web services of a node: port 8443 on one thread, the profile ports on another. They are
 * separate from the workers, so no request to them delays chat. A witness has none.
 *
 * Threads: the main thread, unless stated. */
#pragma once

#include "node/web/web_context.h"

struct httpd_relay;
struct node_monitor;
struct web_server;

/* Opens the listeners and starts the threads. context is copied; its loop and auth are ignored.
 * An optional listener whose port is in use is skipped with a warning. On failure a message is
 * appended to `why`, and *ret_server must still be halted and freed. */
int web_server_open(const struct web_context *context, struct web_server **ret_server,
                    struct strbuf *why);

/* Takes the workers' requests for the web services at the public URL. Valid until the free. */
struct httpd_relay *web_server_relay(struct web_server *server);

/* The node has caught up with its cluster. Until then requests may get a 503. Any thread. */
void web_server_set_available(struct web_server *server);

/* Registers the loops and the TLS context for supervision. */
void web_server_watch(struct web_server *server, struct node_monitor *watch);

/* Reloads the certificate. On failure the old one stays in use. */
int web_server_reload(struct web_server *server, struct strbuf *why);

/* A warning about the skipped listeners; "" if there are none. Any thread. */
const char *web_server_warning(const struct web_server *server);

/* Closes the listeners and waits for open requests; then calls closed() on the loop `home`. */
void web_server_close(struct web_server *server, struct loop *home, void (*closed)(void *arg),
                      void *arg);

/* Waits for the threads, closing first if necessary. NULL is allowed. */
void web_server_halt(struct web_server *server);

/* After the halt, once nothing posts to the loops any more. NULL is allowed. */
void web_server_free(struct web_server *server);
