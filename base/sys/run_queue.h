/* SPDX-License-Identifier: Apache-2.0 */
/* Run-queue delay: how long a thread was ready to run but had no core. Unlike CPU time, it
 * grows when other threads or processes keep the machine busy.
 *
 * Threads: a struct belongs to the thread that it measures. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* A zeroed struct is valid. */
struct run_queue {
    int fd;
    bool is_open;
    uint64_t waited_us; /* total at the last call */
};

/* The calling thread's delay since the last call. 0 for the first call after initialization or
 * run_queue_done(), and if the kernel keeps no scheduler statistics. */
uint64_t run_queue_waited_us(struct run_queue *q);

/* Closes its file. The struct can be used again. */
void run_queue_done(struct run_queue *q);
