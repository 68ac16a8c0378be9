/* SPDX-License-Identifier: Apache-2.0 */
/* Reduces a name to a form in which simple imitations are equal: without spaces, in lower case,
 * and with Cyrillic and Greek letters replaced by the Latin ones that they resemble.
 *
 * The state machine uses it, so the table is fixed: a change needs a new command level. That
 * also rules out ICU's table, which differs between systems. Pure. */
#pragma once

#include "base/util/strbuf.h"

/* Appends the reduced text. Invalid UTF-8 is left out. */
void lookalike_fold(struct span text, struct strbuf *out);
