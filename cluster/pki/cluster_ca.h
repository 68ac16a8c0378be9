/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's CA and the certificates that it signs (ADR 14).
 *
 *   certificate    subject                                      good for
 *   CA             O = cluster id, CN = presenced cluster CA    20 years; signs no other CA
 *   node           O = cluster id, CN = name, UID = node id     1 year; server and client
 *   administrator  OU = role, CN = name                         1 year; client (admin_server.h)
 *
 * Ids are lower-case hex. A node certificate also has the node's name and addresses as
 * subjectAltNames. Only node certificates have a UID and only administrator certificates an OU,
 * so neither passes for the other. Validity starts an hour early to allow for clock skew.
 *
 * Keys are ECDSA P-256. Certificates, requests and keys are PEM in memory and are appended to
 * the output buffers; release a buffer that holds a key with strbuf_wipe(). No files and no
 * clock: now_s is seconds since 1970. Threads: any.
 *
 * ERR_TLS: our own PEM data is invalid. ERR_INVALID: the request cannot be signed; `why`
 * explains. Aborts without memory or randomness. */
#pragma once

#include <openssl/types.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "proto/rpc/rpc_table.h"

struct cluster_ca; /* certificate and key of the CA */

enum {
    CLUSTER_CA_CLUSTER_ID_SIZE = 16,
    CLUSTER_CA_FINGERPRINT_SIZE = 32, /* SHA-256 */
    CLUSTER_CA_REQUEST_MAX = 4096,    /* bytes; ours take less than 500 */
    CLUSTER_CA_NAME_MAX = 63,         /* bytes: the limit of a DNS label */
};

/* ---- The CA --------------------------------------------------------------------------- */

/* Makes a new CA. cluster_id: CLUSTER_CA_CLUSTER_ID_SIZE bytes. */
void cluster_ca_make(struct span cluster_id, int64_t now_s, struct strbuf *ret_certificate,
                     struct strbuf *ret_key);

int cluster_ca_open(struct span certificate, struct span key,
                    struct cluster_ca **ret_authority);
void cluster_ca_free(struct cluster_ca *a);

/* The SHA-256 of a certificate, which a join token carries. */
int cluster_ca_fingerprint(struct span certificate,
                           uint8_t ret_fingerprint[CLUSTER_CA_FINGERPRINT_SIZE]);

/* ---- Requests ------------------------------------------------------------------------- */

/* Generates a key and a certificate signing request. */
void cluster_ca_request(struct strbuf *ret_request, struct strbuf *ret_key);

/* Checks that a request is self-signed, uses our curve and asks for nothing: names come from
 * the store, not from the requester. */
int cluster_ca_check_request(struct span request, struct strbuf *why);

struct cluster_ca_node {
    uint64_t id;
    const char *name; /* a-z, 0-9, '-' */
    const char *const *addresses;
    size_t address_count;
};

/* Checks a node's name and addresses before signing. */
int cluster_ca_check_node(const struct cluster_ca_node *node, struct strbuf *why);

int cluster_ca_sign_node(const struct cluster_ca *a, const struct cluster_ca_node *node,
                         struct span request, int64_t now_s, struct strbuf *ret_certificate,
                         struct strbuf *why);

/* role: viewer or more. valid_s 0: CLUSTER_CA_LEAF_DAYS. No certificate outlasts the CA. */
int cluster_ca_sign_admin(const struct cluster_ca *a, enum rpc_role role, const char *name,
                          struct span request, int64_t now_s, int64_t valid_s,
                          struct strbuf *ret_certificate, struct strbuf *why);

/* ---- Certificates --------------------------------------------------------------------- */

/* Returns when a certificate becomes valid and when to renew it (after two thirds of its
 * lifetime). */
int cluster_ca_renewal(struct span certificate, int64_t *ret_from_s, int64_t *ret_due_s);
