/* SPDX-License-Identifier: Apache-2.0 */
/* AWS Signature Version 4 for S3.
 *
 * libcurl's own is not used. Versions 8.14 to 8.18 sign a '+' in a query wrongly, and older
 * ones misorder a header whose name begins with another's, as that of a KMS key does. Pure. */
#pragma once

#include "base/util/strbuf.h"

struct s3_signature_header {
    const char *name, *value; /* the name in lower case; an empty value: no such header */
};

/* Everything is in canonical form: percent-encoded, and sorted by name. */
struct s3_signature_request {
    const char *method, *path, *query;
    const struct s3_signature_header *headers;
    size_t header_count;
    const char *time, *body_hash; /* as in x-amz-date and x-amz-content-sha256 */
    const char *region, *access_key, *secret_key;
};

/* Appends the value of the Authorization header. */
void s3_signature_add(struct strbuf *out, const struct s3_signature_request *request);
