/* SPDX-License-Identifier: Apache-2.0 */
/* Names the log entry that is being applied, for the message with which a node stops. An entry
 * that stops every node can then be dropped (recovery.h). Threads: each has its own entry. */
#pragma once

#include <stdint.h>

#include "presenced/store/v1/store.pb-c.h"

/* The name of a command in store.proto, such as "message_put"; static. command may be NULL. */
const char *applying_kind(const Store__Command *command);

void applying_begin(uint64_t index, const Store__Command *command);
void applying_end(void);

/* Makes a crash between these two write the entry to standard error. Call it once, from the
 * main thread. */
void applying_report_crashes(void);
