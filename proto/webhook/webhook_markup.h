/* SPDX-License-Identifier: Apache-2.0 */
/* The markup in Slack's texts: three entities, and links, mentions and dates in angle brackets.
 * Other text in angle brackets stays as it is. Pure. */
#pragma once

#include "base/util/strbuf.h"

/* Appends the text without its markup. */
void webhook_markup_add(struct strbuf *out, const char *text);

/* Appends a time in seconds since 1970 as UTC; any other text as it is. */
void webhook_markup_add_date(struct strbuf *out, struct span seconds);
