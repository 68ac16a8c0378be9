/* SPDX-License-Identifier: Apache-2.0 */
/* SASLprep (RFC 4013): normalizes a password so that it matches regardless of the keyboard it
 * was typed on.
 *
 * Code points unassigned in Unicode 3.2, such as emoji, pass unchanged, because clients hash
 * them that way. The text has at most SASLPREP_MAX bytes before and after; RFC 4616 and 5802
 * forbid an empty one and NUL. */
#pragma once

#include "base/util/err.h"
#include "base/util/span.h"

#define SASLPREP_MAX 1023

/* The caller wipes it. */
struct saslprep_text {
    char bytes[SASLPREP_MAX + 1];
    size_t size;
};

/* The text breaks the rule for right-to-left text (RFC 3454, 6), which SCRAM clients apply too.
 */
#define SASLPREP_MIXED_DIRECTION ERR_PROTOCOL

/* Returns 0; ERR_INVALID if the text is empty, is not UTF-8 or has a forbidden character;
 * ERR_TOO_BIG; or SASLPREP_MIXED_DIRECTION. */
int saslprep_apply(struct span text, struct saslprep_text *ret_text);
