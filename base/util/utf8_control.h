/* SPDX-License-Identifier: Apache-2.0 */
/* The characters that let untrusted text change how a terminal or a viewer shows other text. */
#pragma once

#include <stdint.h>

/* C0 and C1 controls, the line and paragraph separators, and the embeddings, overrides and
 * isolates of UAX #9. */
static inline bool utf8_control_is_unsafe(uint32_t c)
{
    return c < ' ' || (c >= 0x7f && c < 0xa0) || (c >= 0x2028 && c <= 0x202e) ||
           (c >= 0x2066 && c <= 0x2069);
}

/* The invisible marks of UAX #9. Running text needs them, but they can reorder a table's
 * columns. */
static inline bool utf8_control_is_mark(uint32_t c)
{
    return c == 0x061c || c == 0x200e || c == 0x200f;
}
