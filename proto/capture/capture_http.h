/* SPDX-License-Identifier: Apache-2.0 */
/* An HTTP request and its reply in a capture. Of a body, only XML, JSON and forms are kept,
 * with the values of capture_value.h. Pure. */
#pragma once

#include "presenced/admin/v1/capture.pb-c.h"
#include "proto/capture/capture_value.h"
#include "proto/http/http_msg.h"

enum { CAPTURE_HTTP_BODY_MAX = 256 << 10 }; /* a larger one is left out */

struct capture_http {
    const struct http_msg *request;
    bool has_prefix; /* it came with an edge proxy's prefix, which its path lacks */
    int status;
    const struct http_msg_field *fields;
    size_t field_count;
    struct span body;
};

/* Sets the record's name, result, text and reply. */
void capture_http_record(const struct capture_value_rules *rules, const struct capture_http *x,
                         struct arena *arena, Admin__CaptureRecord *record);
