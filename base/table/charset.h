/* SPDX-License-Identifier: Apache-2.0 */
/* Converts text to UTF-8. The encoding is never guessed. */
#pragma once

#include "base/util/strbuf.h"

/* The encoding is that of a byte order mark, else `encoding` (an iconv name, or NULL), else
 * UTF-8. Text that is declared as UTF-8 is copied unchecked, so that the caller can reject
 * single lines.
 *
 * Returns 0, or ERR_INVALID with the cause in `why`, to which the caller adds the remedy. */
int charset_to_utf8(struct span bytes, const char *encoding, struct strbuf *out,
                    struct strbuf *why);
