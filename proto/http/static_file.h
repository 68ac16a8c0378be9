/* SPDX-License-Identifier: Apache-2.0 */
/* HTTP responses for files that are embedded in the program by deploy/cmake/web_bundle.py: the
 * console and the web client. Browsers cache them and revalidate by entity tag. Pure. */
#pragma once

#include "proto/http/http_msg.h"

struct static_file {
    const char *path, *type;
    const char *etag; /* weak, as it stands for both encodings */
    struct span body;
    struct span gzip; /* the same, compressed */
};

/* files ends with a NULL path. Returns NULL if none has this path. */
const struct static_file *static_file_find(const struct static_file *files, struct span path);

/* Sends the response head for a GET or HEAD request, with a content security policy. Returns
 * the body, which may be empty; the caller sends it and ends the response. */
struct span static_file_begin(struct http_exchange *x, const struct static_file *file,
                              struct span policy);
