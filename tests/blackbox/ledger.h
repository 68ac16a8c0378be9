/* SPDX-License-Identifier: Apache-2.0 */
/* Ledger: what clients did with registers, lists and counters of a store, and what they saw.
 * Was it as if each operation had happened in one moment between its begin and its end?
 *
 * One line an operation, in any order:
 *
 *     KEY VERB BEGAN ENDED OUTCOME NUMBER...
 *
 *     r7 write 12 15 done 3          the register has value 3 now; values are 1, 2, ...
 *     r7 swap 13 19 done 4 3         value 4 took the place of 3
 *     r7 swap 20 22 other 5 3 4      it did not, for the value was 4
 *     r7 read 16 18 done 3           0: nothing was ever written
 *     l2 write 30 33 done 9 1        9 was appended, and is the first of the list
 *     l2 read 34 35 done 9 8         the whole list
 *     c1 write 40 41 done 6          one was added; the sum is 6 then
 *     c1 read 42 44 done 6
 *
 * BEGAN and ENDED are moments as in judge.h. OUTCOME is also `refused`: the client learned
 * that it did not happen; or `open`: it may have happened, or still happen; ENDED is 0 then.
 * Numbers that only an answer tells are left out of such lines.
 *
 * Plain data of one thread; zeroed is ready. */
#pragma once

#include <stddef.h>

#include "base/util/arena.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"

struct ledger_op;

struct ledger {
    struct ledger_op *ops;
    size_t count, capacity;
    struct arena arena; /* their numbers */
};

void ledger_done(struct ledger *l);

/* Takes a line, without its end. Returns 0, or ERR_INVALID for what is none. */
int ledger_add(struct ledger *l, struct span line);

/* Returns how many keys have a history that cannot be; a line about each is added to why. */
size_t ledger_check(struct ledger *l, struct strbuf *why);
