/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the node and cluster from a certificate's subject: UID = node id, 16 hex digits; O =
 * cluster id, 32 digits; CN = node name. TLS, not this module, verifies the CA's signature.
 * Pure. */
#pragma once

#include <openssl/types.h>
#include <stdint.h>

enum { PEERNAME_CLUSTER_SIZE = 16, PEERNAME_NAME_SIZE = 64 };

struct peername {
    uint8_t cluster_id[PEERNAME_CLUSTER_SIZE];
    uint64_t node_id; /* never 0 */
    char name[PEERNAME_NAME_SIZE];
};

/* Returns 0; ERR_DENIED for a certificate that is not a node's (an administrator's, say). */
int peername_read(const X509 *certificate, struct peername *ret_name);
