/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the plain text of a webhook's message from JSON values. Pure. */
#pragma once

#include <jansson.h>

#include "base/util/strbuf.h"

/* A member that is a string, a number (webhook_body.h) or a boolean; otherwise "". */
const char *webhook_text_of(const json_t *object, const char *key);

/* Appends any value but null; an array or object as JSON. */
void webhook_text_add_value(struct strbuf *out, const json_t *value);

/* Appends the text, and ends the line unless it is empty. */
void webhook_text_line(struct strbuf *out, const char *text);

/* Removes the line breaks at the end. */
void webhook_text_trim(struct strbuf *out);

/* Appends at most max bytes, which must be 100 or more. A longer text is cut, and ends with the
 * number of characters that are missing. */
void webhook_text_add_within(struct strbuf *out, struct span text, size_t max);
