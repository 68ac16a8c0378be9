/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a minimal set of operations that shows why a history is impossible.
 *
 * All other operations count as having happened at any time, or never. If any reported
 * operation counted that way too, the history would be possible. */
#pragma once

#include "base/util/span.h"
#include "base/util/strbuf.h"

/* history: the lines of a ledger (ledger.h); key: one of its keys, whose operations cannot be.
 * Adds what is wrong, and a line for each operation that it takes. */
void cause_tell(struct span history, struct span key, struct strbuf *why);
