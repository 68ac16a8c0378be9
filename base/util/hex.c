/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/hex.h"

struct span hex_write(struct span bytes, char *ret_digits)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < bytes.size; i++) {
        const unsigned char byte = (unsigned char)bytes.ptr[i];
        ret_digits[2 * i] = digits[byte >> 4U];
        ret_digits[2 * i + 1] = digits[byte & 15U];
    }
    return span_of(ret_digits, 2 * bytes.size);
}
