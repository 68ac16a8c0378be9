/* SPDX-License-Identifier: Apache-2.0 */
/* A client's address as a proxy reports it: the PROXY protocol, versions 1 and 2
 * (haproxy.org/download/2.6/doc/proxy-protocol.txt), and the items of X-Forwarded-For and of
 * Forwarded (RFC 7239). Pure. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/util/span.h"

enum { PROXY_HEADER_SIZE_MAX = 2048 }; /* with the TLVs of version 2, which are skipped */

/* Returns the size of the header at the start of bytes, 0 if it is not complete yet, or
 * ERR_PROTOCOL or ERR_TOO_BIG. A complete header replaces the address in *peer, unless it names
 * no TCP client (LOCAL, UNKNOWN). */
int proxy_header_parse(struct span bytes, struct sockaddr_storage *peer);

/* Replaces the address in *peer by "192.0.2.1", "192.0.2.1:80", "2001:db8::1" or
 * "[2001:db8::1]:80". Returns 0 or ERR_INVALID. */
int proxy_header_parse_address(struct span text, struct sockaddr_storage *peer);

/* Removes the last element from a value of Forwarded, and returns its `for` parameter without
 * quotes, or an empty span. It reads backwards, so what the client sent before a proxy's
 * element cannot change the result. */
struct span proxy_header_take_forwarded(struct span *list);

/* Flags that describe how a client connected; upper layers define them. They are stored in the
 * last byte of the sockaddr_storage, which no address uses, so they are copied with the
 * address. The parsers above preserve them, and they are 0 after accept(). */
static inline uint8_t proxy_header_flags(const struct sockaddr_storage *peer)
{
    return ((const uint8_t *)peer)[sizeof(*peer) - 1];
}

static inline void proxy_header_set_flags(struct sockaddr_storage *peer, unsigned flags)
{
    ((uint8_t *)peer)[sizeof(*peer) - 1] = (uint8_t)flags;
}
