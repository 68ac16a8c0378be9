/* SPDX-License-Identifier: Apache-2.0 */
/* Remote access on the ports of the web services: which requests may come from outside, and the
 * two calls that a client makes first, get_edge_sso and get_edge_config. An Expressway answers
 * those itself; here the proxy forwards them. Also the rules of the public URL.
 * Threads: the loop of the port. */
#pragma once

#include "node/web/web_context.h"

/* Their argument is a struct web_context. */
extern const struct httpd_proxy_hooks edge_service_hooks;

extern const struct web_service edge_service_routes;

/* For the server of the public URL. They allow only what a browser's login needs. */
extern const struct httpd_proxy_hooks edge_service_public_hooks;

/* The health check of load balancers. */
extern const struct web_service edge_service_health;
