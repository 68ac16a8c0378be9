/* SPDX-License-Identifier: Apache-2.0 */
/* Tries whether a server answers. Every call blocks, so never make one on a loop. The caller
 * asks the gate of egress.h, unless the server is this node. Threads: any. */
#pragma once

#include <stdint.h>

/* Connects and closes. address: an IP literal. Returns 0 or -errno. */
int reach_tcp(const char *address, uint16_t port, int wait_ms);

/* Does a TLS handshake for a host, and looks at the server's certificate, but not at its
 * issuer. Returns 0, -errno or ERR_TLS; ERR_DENIED if the certificate does not cover the host,
 * and ERR_INVALID if it has expired. */
int reach_tls(const char *address, uint16_t port, const char *host, int wait_ms);

/* Sends a STUN Binding request over UDP (RFC 8489), three times within wait_ms. Any response
 * with its transaction ID counts. Returns 0 or -errno. */
int reach_stun(const char *address, uint16_t port, int wait_ms);
