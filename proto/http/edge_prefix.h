/* SPDX-License-Identifier: Apache-2.0 */
/* The path prefix with which an external client addresses a server through an edge proxy, as
 * Cisco's Expressway defines it: "/" and base64 of "DOMAIN" or "DOMAIN/SCHEME/HOST/PORT". The
 * padding is optional. Pure. */
#pragma once

#include "base/util/strbuf.h"

enum { EDGE_PREFIX_SIZE_MAX = 700 };

/* The prefix of a path, with its leading '/', or an empty span. More of the path follows it. */
struct span edge_prefix_find(struct span path);

/* Whether a prefix names only a domain, and no server. ret_domain must be empty. */
bool edge_prefix_is_domain(struct span prefix, struct strbuf *ret_domain);

/* Appends the prefix for an HTTPS server. */
void edge_prefix_write(struct strbuf *out, const char *domain, const char *host, unsigned port);
