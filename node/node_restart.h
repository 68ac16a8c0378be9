/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces this process by a fresh start of the node, under the same process id. It needs no
 * supervisor, and like a crash it acknowledges nothing more. Threads: any. */
#pragma once

/* Returns only after an error, which it has logged. */
void node_restart(const char *config_file);
