/* SPDX-License-Identifier: Apache-2.0 */
/* A node's credentials: the files DATA_DIR/cluster/{ca,node,key}.pem (cluster_ca.h).
 *
 * Blocking (node_file.h); a few kilobytes, at a join and once a year. */
#pragma once

#include <stdint.h>

#include "base/net/tls_pem.h"
#include "base/util/strbuf.h"

struct node_cert {
    struct strbuf authority, certificate, key; /* PEM */
};

/* Returns 1; 0 if there are no credentials yet; or a read error, with a message in why. */
int node_cert_load(const char *data_dir, struct node_cert *ret_cert, struct strbuf *why);

/* Writes the key first, so that a certificate never exists without its key. */
int node_cert_save(const char *data_dir, const struct node_cert *cert, struct strbuf *why);

/* The result borrows the credentials. */
struct tls_pem node_cert_pem(const struct node_cert *cert);

/* Wipes the key. */
void node_cert_done(struct node_cert *cert);
