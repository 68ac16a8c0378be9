/* SPDX-License-Identifier: Apache-2.0 */
/* The documents by which a SCIM server describes itself (RFC 7644, 4), and its lists.
 * Results are new references. Pure. */
#pragma once

#include "proto/scim/scim_error.h"
#include "proto/scim/scim_schema.h"

enum { SCIM_DISCOVERY_PAGE_MAX = 200 }; /* resources */

struct scim_discovery {
    const char *base_url; /* without a final '/' */
    bool has_passwords;
};

/* The document at ENDPOINT, or at ENDPOINT/ID if `id` is not empty; NULL if there is none. */
json_t *scim_discovery_document(const struct scim_discovery *server, struct span endpoint,
                                const char *id);

/* A ListResponse. Takes the reference to the array. The first resource has the index 1. */
json_t *scim_discovery_list(json_t *resources, size_t total, size_t start_index);
