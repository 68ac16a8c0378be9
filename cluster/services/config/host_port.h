/* SPDX-License-Identifier: Apache-2.0 */
/* Addresses of other clusters' nodes as administrators write them, for peering and ILS.
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"

enum { HOST_PORT_DEFAULT = 7400, HOST_PORT_HOST_MAX = 253 };

/* Parses HOST, HOST:PORT, an IPv6 address or [IPV6]:PORT. NULL: malformed. */
Peering__Endpoint *host_port_parse(const char *text, struct arena *arena);
char *host_port_format(const char *host, uint32_t port, struct arena *arena);

/* What to dial for another cluster's node: its address, then the name that its clients use, in
 * case it has moved. Returns the count; borrowed. */
size_t host_port_candidates(const Peering__Endpoint *endpoint, const char *ret_hosts[2]);

/* Whether it has the length and characters of a host name or IP address. "" passes. */
bool host_port_is_host(const char *host);
