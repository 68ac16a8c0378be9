/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/http_range.h"

#include <stdckdint.h>

/* Consumes leading digits, saturating at UINT64_MAX. False if there are none. */
static bool range_number(struct span *text, uint64_t *ret_number)
{
    uint64_t number = 0;
    size_t i = 0;
    for (; i < text->size && text->ptr[i] >= '0' && text->ptr[i] <= '9'; i++) {
        const uint64_t digit = (uint64_t)(text->ptr[i] - '0');
        if (ckd_mul(&number, number, 10) || ckd_add(&number, number, digit))
            number = UINT64_MAX;
    }
    *text = span_from(*text, i);
    *ret_number = number;
    return i > 0;
}

enum http_range_outcome http_range_parse(struct span field, uint64_t size, uint64_t *ret_from,
                                         uint64_t *ret_size)
{
    const struct span unit = SPAN("bytes=");
    uint64_t first = 0, last = 0;
    *ret_from = 0;
    *ret_size = size;
    if (!span_has_prefix(field, unit))
        return HTTP_RANGE_ALL;
    field = span_from(field, unit.size);
    const bool has_first = range_number(&field, &first);
    if (field.size == 0 || field.ptr[0] != '-')
        return HTTP_RANGE_ALL;
    field = span_from(field, 1);
    const bool has_last = range_number(&field, &last);
    if (field.size > 0 || (!has_first && !has_last) || (has_first && has_last && last < first))
        return HTTP_RANGE_ALL;
    if (has_first ? first >= size : last == 0 || size == 0)
        return HTTP_RANGE_NONE;
    if (!has_first) { /* a suffix range: the last N bytes */
        *ret_size = MIN(last, size);
        *ret_from = size - *ret_size;
        return HTTP_RANGE_PART;
    }
    if (!has_last || last >= size)
        last = size - 1;
    *ret_from = first;
    *ret_size = last - first + 1;
    return HTTP_RANGE_PART;
}
