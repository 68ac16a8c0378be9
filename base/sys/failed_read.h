/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a read of stored data has failed on this thread in the current loop iteration.
 *
 * Much code treats a failed read like a missing row. The few places that send replies or
 * propose commands check this flag, and refuse what may be wrong. That can also hit other
 * requests of the same iteration, but only on a node that cannot read its store. A pool's job
 * takes the flag home with its result.
 *
 * What outlasts the iteration in another way needs a check of its own: a cache, a protection, a
 * deleted file. It takes a mark before its reads, and asks failed_read_since() after them.
 *
 * Threads: each has its own flag and marks. */
#pragma once

#include <stdint.h>

#define FAILED_READ_TEXT "this node cannot read a part of its store"

void failed_read_note(void);
bool failed_read_is_noted(void);
void failed_read_clear(void); /* the event loop and the pool call it */

uint64_t failed_read_mark(void); /* grows with each failed read */
bool failed_read_since(uint64_t mark);
