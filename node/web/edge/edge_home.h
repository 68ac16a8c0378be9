/* SPDX-License-Identifier: Apache-2.0 */
/* Leads a client outside to its home cluster in the ILS network. A request under the domain's
 * prefix may reach any cluster, but only the home can authenticate the user.
 *
 * The functions return a path prefix (edge_prefix.h) in the request's arena. They return NULL
 * unless edge_home_applies(). Threads: the loop of the port. */
#pragma once

#include "node/web/web_context.h"

/* Whether ILS is on, and the request's prefix names no server. */
bool edge_home_applies(const struct web_context *web, struct httpd_request *request);

/* For the user in the query. An unknown user gets this node's prefix, like a local one. */
const char *edge_home_of_query(const struct web_context *web, struct httpd_request *request);

/* For the unverified name or token in Authorization. NULL unless it is another cluster's. */
const char *edge_home_of_credentials(const struct web_context *web,
                                     struct httpd_request *request);
