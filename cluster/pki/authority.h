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

struct authority; /* certificate and key of the CA */

enum {
    AUTHORITY_CLUSTER_ID_SIZE = 16,
    AUTHORITY_FINGERPRINT_SIZE = 32, /* SHA-256 */
    AUTHORITY_REQUEST_MAX = 4096,    /* bytes; ours take less than 500 */
    AUTHORITY_NAME_MAX = 63,         /* bytes: the limit of a DNS label */
};

/* ---- The CA --------------------------------------------------------------------------- */

/* Makes a new CA. cluster_id: AUTHORITY_CLUSTER_ID_SIZE bytes. */
void authority_make(struct span cluster_id, int64_t now_s, struct strbuf *ret_certificate,
                    struct strbuf *ret_key);

int authority_open(struct span certificate, struct span key, struct authority **ret_authority);
void authority_free(struct authority *a);

/* The SHA-256 of a certificate, which a join token carries. */
int authority_fingerprint(struct span certificate,
                          uint8_t ret_fingerprint[AUTHORITY_FINGERPRINT_SIZE]);

/* ---- Requests ------------------------------------------------------------------------- */

/* Generates a key and a certificate signing request. */
void authority_request(struct strbuf *ret_request, struct strbuf *ret_key);

/* Checks that a request is self-signed, uses our curve and asks for nothing: names come from
 * the store, not from the requester. */
int authority_check_request(struct span request, struct strbuf *why);

struct authority_node {
    uint64_t id;
    const char *name; /* a-z, 0-9, '-' */
    const char *const *addresses;
    size_t address_count;
};

/* Checks a node's name and addresses before signing. */
int authority_check_node(const struct authority_node *node, struct strbuf *why);

int authority_sign_node(const struct authority *a, const struct authority_node *node,
                        struct span request, int64_t now_s, struct strbuf *ret_certificate,
                        struct strbuf *why);

/* role: viewer or more. */
int authority_sign_admin(const struct authority *a, enum rpc_role role, const char *name,
                         struct span request, int64_t now_s, struct strbuf *ret_certificate,
                         struct strbuf *why);

/* ---- Certificates --------------------------------------------------------------------- */

/* Returns when a certificate becomes valid and when to renew it (after two thirds of its
 * lifetime). */
int authority_renewal(struct span certificate, int64_t *ret_from_s, int64_t *ret_due_s);
