/* SPDX-License-Identifier: Apache-2.0 */
/* Converts a text file to UTF-8. One encoding is chosen for the whole file. */
#pragma once

#include "base/util/strbuf.h"

/* The encoding is, in this order: that of a byte order mark; `encoding` (an iconv name, or
 * NULL); UTF-16 if the NUL bytes suggest it; UTF-8 if the file is valid; Windows-1252 if the
 * other bytes look like accented letters in Latin words. Text that is declared as UTF-8 is
 * copied unchecked, so that the caller can reject single lines.
 *
 * Returns 0; 1 if Windows-1252 was assumed; or ERR_INVALID with a sentence in `why`, which
 * shows how the first doubtful line reads in common code pages. */
int charset_to_utf8(struct span bytes, const char *encoding, struct strbuf *out,
                    struct strbuf *why);

/* A looser test for Windows-1252, for text whose author cannot be asked: most of its non-ASCII
 * parts are not UTF-8, and none is as long as a word of another script. */
bool charset_may_be_western(struct span bytes);
