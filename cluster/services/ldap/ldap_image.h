/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the photos of LDAP entries. The search for all users keeps only each photo's hash; the
 * photos that have changed are then read again, a batch at a time.
 *
 * Threads: an LDAP thread; the calls block. */
#pragma once

#include "cluster/services/ldap/ldap_schema.h"

enum { LDAP_IMAGE_SIZE_MAX = 128 << 10, LDAP_IMAGE_BATCH_MAX = 128, LDAP_IMAGE_ID_SIZE = 40 };

/* The media type of a JPEG, PNG or GIF image, by its signature; otherwise NULL. Any thread. */
const char *ldap_image_type(struct span bytes);

/* Describes an entry's photo. */
struct ldap_image {
    char id[LDAP_IMAGE_ID_SIZE + 1]; /* the SHA-1 in hexadecimal, as XEP-0084 wants it */
    const char *type;                /* NULL: the entry has no usable photo */
    const char *bad_attribute;       /* of the first value that was left out, or NULL */
    size_t bad_size;
};

/* Finds the first usable photo, and appends it to `bytes` unless that is NULL. */
struct ldap_image ldap_image_read(const struct ldap_schema *schema, struct ldap_conn *c,
                                  LDAPMessage *entry, struct strbuf *bytes);

struct ldap_image_request {
    const char *dn, *entry_id;
    struct ldap_image image; /* out; no type if the entry has changed meanwhile */
    struct strbuf bytes;     /* out */
};

struct ldap_image_batch {
    const struct ldap_conn_config *config;
    const char *server; /* the one that was searched */
    const struct ldap_schema *schema;
    const struct atomic_cell *cancel;
    struct ldap_image_request requests[LDAP_IMAGE_BATCH_MAX];
    size_t count;
    struct strbuf error; /* out; empty on success */
};

void ldap_image_fetch(struct ldap_image_batch *batch);
/* Empties the batch. Any thread. */
void ldap_image_clear(struct ldap_image_batch *batch);
