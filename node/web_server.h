/* SPDX-License-Identifier: Apache-2.0 */
/* The web services of a node: port 8443 on one thread, the profile ports on another. They are
 * separate from the workers, so no request to them delays chat. A witness has none. Closing
 * waits for open requests.
 *
 * Threads: the main thread, unless stated. */
#pragma once

#include "node/web/web_context.h"

struct httpd_relay;
struct service_thread_set;
struct web_server;

/* Opens the listeners and starts the threads. context is copied; its loop and auth are ignored.
 * An optional listener whose port is in use is skipped with a warning. On failure a message is
 * appended to `why`, and *ret_server must still be freed. */
int web_server_open(const struct web_context *context, struct service_thread_set *threads,
                    struct web_server **ret_server, struct strbuf *why);

/* Takes the workers' requests for the web services at the public URL. Valid until the free. */
struct httpd_relay *web_server_relay(struct web_server *server);

/* The node has caught up with its cluster. Until then requests may get a 503. Any thread. */
void web_server_set_available(struct web_server *server);

/* A warning about the skipped listeners; "" if there are none. Any thread. */
const char *web_server_warning(const struct web_server *server);

/* After service_thread_free_all(). NULL is allowed. */
void web_server_free(struct web_server *server);
