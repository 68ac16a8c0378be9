/* SPDX-License-Identifier: Apache-2.0 */
/* Signed requests to a target's S3 endpoint, on one kept connection (libcurl).
 *
 * Only the target's own endpoint and key are used, and redirects are not followed. Each request
 * carries the hashes of its body, which the server checks. It is repeated with backoff if the
 * server throttles, fails or drops the connection, or if a server that has answered before
 * cannot be reached. So it must be safe to repeat.
 *
 * A credentials file is read before each attempt. While it is unusable, as during its renewal,
 * the credentials that were last read stay in use.
 *
 * Errors are those of target.h. Threads: any, one at a time. A request blocks, and polls the
 * target's is_cancelled each second. */
#pragma once

#include "base/util/arena.h"
#include "cluster/services/repository/target.h"

enum { S3_CONN_BODY_MAX = 8 << 20 }; /* bytes of a response */

struct s3_conn; /* opaque */

struct s3_conn_request {
    const char *verb, *path; /* for the error "cannot VERB TARGET/PATH" */
    const char *method;
    const char *key;    /* only the characters of target.h; NULL: the bucket */
    const char *query;  /* sorted by name, each with '=', percent-encoded; may be NULL */
    const char *range;  /* "FIRST-LAST"; may be NULL */
    struct span body;   /* SPAN_NONE: none */
    bool is_new;        /* the server is asked not to replace an object */
    bool begins_object; /* only such a request may ask for server-side encryption */
};

/* Borrowed until the next request. */
struct s3_conn_response {
    int status;       /* 0: no response */
    const char *code; /* of an S3 error, or "" */
    struct span body, etag, content_range;
};

struct s3_conn *s3_conn_new(void);
void s3_conn_free(struct s3_conn *c);

/* Returns 0 for success. It fills in the response after an error too. */
int s3_conn_send(struct s3_conn *c, struct target *t, const struct s3_conn_request *request,
                 struct s3_conn_response *ret_response);

/* Fails with the text "cannot VERB TARGET/PATH: WHY". */
int s3_conn_fail(struct target *t, const struct s3_conn_request *request, int rc,
                 const char *hint, const char *why);
