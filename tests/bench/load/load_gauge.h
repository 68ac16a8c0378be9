/* SPDX-License-Identifier: Apache-2.0 */
/* Gauge: CPU time and memory of processes and of all that descend from them, from proc(5).
 * The CPU time of children that have ended counts (their parent inherits it). */
#pragma once

#include <stdint.h>

struct load_gauge {
    uint64_t cpu_us;          /* since they began */
    uint64_t user_us, sys_us; /* its parts, in steps of 10 ms */
    uint64_t pss_kb;          /* proportional set size */
    uint64_t loopback_bytes;  /* sent by all processes of the machine, with packet headers */
};

/* Processes that are gone count as nothing. */
void load_gauge_read(const int *pids, unsigned pid_count, struct load_gauge *ret_gauge);

/* CPU of this very process, us. */
uint64_t load_gauge_own_us(void);
