/* SPDX-License-Identifier: Apache-2.0 */
/* Cause: the few operations that show why a history cannot be.
 *
 * Of the others a reader need not know more than that they may have happened at any time, or
 * never: with each of those that are told, too, the history could be. */
#pragma once

#include "base/util/span.h"
#include "base/util/strbuf.h"

/* history: the lines of a ledger (ledger.h); key: one of its keys, whose operations cannot be.
 * Adds what is wrong, and a line for each operation that it takes. */
void cause_tell(struct span history, struct span key, struct strbuf *why);
