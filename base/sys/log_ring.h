/* SPDX-License-Identifier: Apache-2.0 */
/* The process's most recent log lines, in a ring in memory. The oldest are overwritten.
 *
 * Threads: any. */
#pragma once

#include <stdint.h>

#include "base/sys/log.h"

enum {
    LOG_RING_SIZE = 512 * 1024, /* bytes, with 16 for each line's header */
    LOG_RING_LINE_MAX = 4096,   /* bytes; a longer line is cut */
};

struct log_ring_line {
    uint64_t wall_us;
    enum log_level level;
    const char *text; /* the message, then its fields as in logfmt */
};

/* Adds a copy of a line. */
void log_ring_add(uint64_t wall_us, enum log_level level, struct span text);

/* Calls `each` for a copy of the lines, the oldest first. A line is borrowed for the call. */
void log_ring_walk(void (*each)(const struct log_ring_line *line, void *arg), void *arg);
