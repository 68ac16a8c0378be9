/* SPDX-License-Identifier: Apache-2.0 */
/* The node's ports, before it opens them. Main thread at start. */
#pragma once

#include "base/strbuf.h"

struct node_config;
struct tlsctx;

/* Returns 0 when all that the node will listen on are free; else why one is not, with a
 * sentence added to why. */
int node_ports_probe(const struct node_config *config, struct strbuf *why);

/* Makes the TLS contexts of the client ports, one for each of C2S_DOORS. The caller frees them,
 * also after a failure. */
int node_ports_open_tls(const struct node_config *node, struct tlsctx **contexts,
                        struct strbuf *why);
