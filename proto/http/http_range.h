/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the Range header (RFC 9110, 14.1.2). Pure. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

enum http_range_outcome {
    HTTP_RANGE_ALL,  /* absent, another unit, several, or invalid: 200 */
    HTTP_RANGE_PART, /* 206 */
    HTTP_RANGE_NONE, /* starts beyond the end: 416 */
};

/* field: the value of Range, or SPAN_NONE. The bytes to send begin at *ret_from and number
 * *ret_size. */
enum http_range_outcome http_range_parse(struct span field, uint64_t size, uint64_t *ret_from,
                                         uint64_t *ret_size);
