/* SPDX-License-Identifier: Apache-2.0 */
/* Writes log lines to standard error without waiting for its reader.
 *
 * A line is written at once while the reader keeps up, so a crash loses none. Otherwise it
 * waits in a bounded queue that a thread writes. Lines that do not fit are dropped and counted.
 *
 * Threads: any; start and stop from the main thread. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

enum { LOG_OUTPUT_QUEUE_MAX = 1 << 20 }; /* bytes */

/* Before the start and after the stop, writes block. */
void log_output_start(void);
/* Waits up to a second for the queue to be written. */
void log_output_stop(void);

/* Whether standard error is the systemd journal. A child process inherits JOURNAL_STREAM even
 * if its output is redirected, so the device and inode in it must match (systemd.exec(5)). */
bool log_output_is_journal(void);

void log_output_write(struct span line);

/* The lines dropped since the last report, once the queue is empty again; else 0. */
uint64_t log_output_take_lost(void);
