/* SPDX-License-Identifier: Apache-2.0 */
/* Reading and writing the text of SIP header fields (RFC 3261, 25). Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

/* Compares without regard to ASCII case. */
bool sip_text_is(struct span text, const char *other);

struct span sip_text_trim(struct span text);

bool sip_text_is_token(struct span text);

/* Removes the next item from a list and trims it. A separator inside quotes or angle brackets
 * is ignored. Returns SPAN_NONE at the end. */
struct span sip_text_next(struct span *list, char separator);

/* What precedes the parameters: "active" of "active;expires=60". */
struct span sip_text_value(struct span text);

/* A parameter of "value;a=1;b", without its quotes. Empty if it has no value, SPAN_NONE if it
 * is absent. */
struct span sip_text_param(struct span text, const char *name);

/* Reads the digits at the start of text, clamped to 2^31 - 1; fallback if there are none. */
uint32_t sip_text_seconds(struct span text, uint32_t fallback);

/* Appends "name: value" and CRLF. Control characters and bytes that are not UTF-8 become
 * spaces and the value is cut at 1,024 bytes, so it may come from a user. */
void sip_text_add_header(struct strbuf *out, const char *name, struct span value);

/* Appends "name: number" and CRLF. */
void sip_text_add_number(struct strbuf *out, const char *name, uint64_t number);

/* Appends a quoted string, cleaned in the same way. */
void sip_text_add_quoted(struct strbuf *out, struct span text);
