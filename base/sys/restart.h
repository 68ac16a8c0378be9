/* SPDX-License-Identifier: Apache-2.0 */
/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces this process by a fresh start of the program, under the same process id. It needs no
 * supervisor, and like a crash it acknowledges nothing more. Threads: any. */
#pragma once

/* Returns only after an error, which it has logged. */
void restart_process(const char *config_file);
