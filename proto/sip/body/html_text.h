/* SPDX-License-Identifier: Apache-2.0 */
/* Reduces an HTML message to plain text. Tags, comments, scripts and styles are dropped, blocks
 * become lines, and a link is followed by its address. Of the named character references, those
 * of ISO 8859-1 and common punctuation are decoded. Any input is accepted. Pure. */
#pragma once

#include "base/util/strbuf.h"

/* out must be empty. If the input is UTF-8, so is the output. */
void html_text_convert(struct span html, struct strbuf *out);
