/* SPDX-License-Identifier: Apache-2.0 */
/* The setting web.public_url: the one origin at which browsers reach this cluster. A request is
 * for the public URL if its Host header names it; all other requests are served as without it.
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include "base/util/arena.h"

struct statedb_view;

/* In the form of url_place_origin(); "" if none is set. */
char *public_url_read(const struct statedb_view *view, struct arena *arena);

/* The same form of a text, such as another cluster's setting; "" if it is malformed. */
char *public_url_clean(const char *text, struct arena *arena);

/* The public URL if a request's HOST[:PORT] names it, otherwise NULL. */
const char *public_url_match(const struct statedb_view *view, struct span authority,
                             struct arena *arena);

/* `check` adds this query to the health check at the public URL. A node answers with the
 * identity of its cluster, or with status 421 if the request does not name that URL. */
#define PUBLIC_URL_IDENTITY_QUERY "cluster"

/* The start of the cluster's random ID, in hexadecimal; "" without a cluster. */
const char *public_url_identity(const struct statedb_view *view, struct arena *arena);
