/* SPDX-License-Identifier: Apache-2.0 */
/* Prepares the node's ports before they are opened. Main thread, at start. */
#pragma once

#include "base/util/strbuf.h"

struct node_config;
struct tls_context;

/* Returns 0 if all configured ports are free; otherwise an error, with a message in why. */
int node_ports_probe(const struct node_config *config, struct strbuf *why);

/* Makes the TLS contexts of the client ports, one for each of C2S_LISTENER_COUNT. The caller
 * frees them, also after a failure. */
int node_ports_open_tls(const struct node_config *node, struct tls_context **contexts,
                        struct strbuf *why);
