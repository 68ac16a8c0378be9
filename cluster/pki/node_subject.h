/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the node and cluster from a certificate's subject: UID = node id, 16 hex digits; O =
 * cluster id, 32 digits; CN = node name. TLS, not this module, verifies the CA's signature.
 * Pure. */
#pragma once

#include <openssl/types.h>
#include <stdint.h>

enum { NODE_SUBJECT_CLUSTER_SIZE = 16, NODE_SUBJECT_NAME_SIZE = 64 };

struct node_subject {
    uint8_t cluster_id[NODE_SUBJECT_CLUSTER_SIZE];
    uint64_t node_id; /* never 0 */
    char name[NODE_SUBJECT_NAME_SIZE];
};

/* Returns 0; ERR_DENIED for a certificate that is not a node's (an administrator's, say). */
int node_subject_read(const X509 *certificate, struct node_subject *ret_name);
