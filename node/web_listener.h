/* SPDX-License-Identifier: Apache-2.0 */
/* Opens a web service's port as the node file describes it. Threads: the main thread. */
#pragma once

#include "node/web/web_context.h"

struct node_config_listener;

/* The configuration that the ports of one thread share. */
struct web_listener {
    struct web_context *context;
    const struct httpd_mount *mounts;
    size_t mount_count;
    const char *(*unavailable)(void *arg); /* see httpd_config */
    void *arg;
    bool is_public;         /* serves the public URL */
    struct strbuf *warning; /* gets a message if an optional port is in use */
    struct strbuf *why;     /* gets a message on failure */
};

int web_listener_new_tls(const struct node_config *node, struct tls_context **ret_tls,
                         struct strbuf *why);

/* key: the listener's name in the node file. tls NULL: plain HTTP. Returns 0 and leaves
 * *ret_port alone if the listener is disabled, or optional and its port is taken. listener
 * NULL: a server without a port, for httpd_relay.h. */
int web_listener_open(const struct web_listener *shared, const char *key,
                      const struct node_config_listener *listener, struct tls_context *tls,
                      struct httpd **ret_port);
