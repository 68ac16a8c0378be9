/* SPDX-License-Identifier: Apache-2.0 */
/* A line for standard error, if this thread crashes: what it was working on.
 * Threads: each has its own note. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Formats the line as snprintf() does. It runs in a signal handler. */
typedef int (*crash_note_format_fn)(char *line, size_t size, uint64_t number, const char *name);

/* Installs the signal handlers, which then pass the signal on. Call it once. */
void crash_note_install(crash_note_format_fn format);

/* name is static; NULL clears the note. */
void crash_note_set(uint64_t number, const char *name);
