/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the nickname of a non-presence contact from its vCard (RFC 2426). Pure. */
#pragma once

#include "base/util/strbuf.h"

enum { BULK_VCARD_VALUE_MAX = 400 }; /* bytes that are taken from one property */

/* Appends "NAME (NUMBER)": the name is FN, N, NICKNAME or ORG, and the number the first TEL or
 * else EMAIL. Either may be missing. The vCard is UTF-8; the result has no control characters.
 */
void bulk_vcard_nickname(struct span vcard, struct strbuf *out);
