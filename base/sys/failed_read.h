/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a read of stored data has failed on this thread in the current loop iteration.
 *
 * Much code treats a failed read like a missing row. The few places that send replies check
 * this flag, and send an error instead of an answer that may be wrong. That can also hit other
 * requests of the same iteration, but only on a node whose store is damaged.
 *
 * A decision that protects somebody, or a result that is cached, must not rest on a failed read
 * either. It takes a mark before its reads, and asks failed_read_since() after them.
 *
 * Threads: each has its own flag and marks. */
#pragma once

#include <stdint.h>

#define FAILED_READ_TEXT "this node cannot read a part of its store"

void failed_read_note(void);
bool failed_read_is_noted(void);
void failed_read_clear(void); /* the event loop calls it */

uint64_t failed_read_mark(void);
bool failed_read_since(uint64_t mark);
