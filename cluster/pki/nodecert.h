/* SPDX-License-Identifier: Apache-2.0 */
/* A node's credentials: the files DATA_DIR/cluster/{ca,node,key}.pem (cluster_ca.h).
 *
 * Blocking (nodefile.h); a few kilobytes, at a join and once a year. */
#pragma once

#include <stdint.h>

#include "base/net/tlspem.h"
#include "base/util/strbuf.h"

struct nodecert {
    struct strbuf authority, certificate, key; /* PEM */
};

/* Returns 1; 0 if there are no credentials yet; or a read error, with a message in why. */
int nodecert_load(const char *data_dir, struct nodecert *ret_cert, struct strbuf *why);

/* Writes the key first, so that a certificate never exists without its key. */
int nodecert_save(const char *data_dir, const struct nodecert *cert, struct strbuf *why);

/* The result borrows the credentials. */
struct tlspem nodecert_pem(const struct nodecert *cert);

/* Wipes the key. */
void nodecert_done(struct nodecert *cert);
