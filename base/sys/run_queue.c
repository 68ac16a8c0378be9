/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/run_queue.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The file has three numbers: CPU time and run-queue delay in ns, and time slices. */
uint64_t run_queue_waited_us(struct run_queue *q)
{
    char text[80] = "";
    const bool is_first = !q->is_open;
    if (is_first)
        *q = (struct run_queue){.fd = open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC),
                                .is_open = true};
    if (q->fd < 0 || pread(q->fd, text, sizeof(text) - 1, 0) <= 0)
        return 0;
    const uint64_t former_us = q->waited_us;
    q->waited_us = strtoull(text + strcspn(text, " "), NULL, 10) / 1000;
    return is_first ? 0 : q->waited_us - former_us;
}

void run_queue_done(struct run_queue *q)
{
    if (q->is_open && q->fd >= 0)
        (void)close(q->fd);
    q->is_open = false;
}
