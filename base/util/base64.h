/* SPDX-License-Identifier: Apache-2.0 */
/* Strict Base64 (RFC 4648, section 4): padded, no line breaks, unused bits zero, so that every
 * value has exactly one encoding. */
#pragma once

#include "base/util/strbuf.h"

/* The encoded length of `size` bytes. */
static inline size_t base64_size(size_t size)
{
    return (size + 2) / 3 * 4;
}

/* Appends the encoded text. */
void base64_encode(struct strbuf *out, struct span bytes);

/* Appends the decoded bytes (at most three quarters of text.size). For invalid input it appends
 * nothing and returns ERR_INVALID. Empty text decodes to an empty value. */
int base64_decode(struct strbuf *out, struct span text);
