/* SPDX-License-Identifier: Apache-2.0 */
/* What an S3 server answers: errors, pages of ListObjectsV2 and ListMultipartUploads, the
 * result of CreateMultipartUpload, and the Content-Range header. Namespaces are ignored,
 * because servers differ in them.
 *
 * Results live in the arena, and their texts end with a NUL. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"

/* Each is safe to print, and empty if the body has none. */
struct s3_reply_error {
    const char *code, *message, *region;
};

struct s3_reply_error s3_reply_error(struct span body, struct arena *arena);

struct s3_reply_entry {
    struct span key; /* a common prefix ends with '/' */
    uint64_t size;
    struct span upload_id;
};

struct s3_reply_page {
    struct s3_reply_entry *entries;
    size_t count;
    struct span next;  /* `start-after` of the next page; SPAN_NONE on the last */
    struct span token; /* its `continuation-token`, only after a page without entries */
};

/* The answer to a request with this prefix and `start-after`. Returns 0, or ERR_PROTOCOL, also
 * for a key without the prefix and for a truncated page that does not advance. */
int s3_reply_objects(struct span body, struct span prefix, struct span after,
                     struct arena *arena, struct s3_reply_page *ret_page);

/* The unfinished uploads of one page whose keys have the prefix. Returns 0 or ERR_PROTOCOL. */
int s3_reply_uploads(struct span body, struct span prefix, struct arena *arena,
                     struct s3_reply_page *ret_page);

/* Empty if the body has none. */
struct span s3_reply_upload_id(struct span body, struct arena *arena);

/* Whether the header says that a body of this size begins at the offset. */
bool s3_reply_range(struct span header, uint64_t offset, size_t size, uint64_t *ret_total);
