/* SPDX-License-Identifier: Apache-2.0 */
/* The version of a roster push (RFC 6121, 2.6). One log entry can change several items of a
 * roster. Only its last push has the entry's index, so that a client that disconnects between
 * the pushes gets the whole roster again.
 *
 * Threads: the worker's. */
#pragma once

#include <stdint.h>

struct user;

/* Call it once for each ROSTER row of the change feed. Returns the index, or 0 if more pushes
 * may follow from the same entry. No complete roster has version 0. */
uint64_t roster_version_of_row(struct user *u, uint64_t index);
