/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a thread that runs no loop wait for the answer to a request that it has sent to one.
 * The request may then live on that thread's stack. Each completion is used once. */
#pragma once

#include <stdlib.h>
#include <uv.h>

struct completion {
    uv_sem_t semaphore;
};

static inline void completion_init(struct completion *c)
{
    if (uv_sem_init(&c->semaphore, 0) < 0)
        abort(); /* out of memory */
}

/* Any thread. The request must not be touched afterwards. */
static inline void completion_signal(struct completion *c)
{
    uv_sem_post(&c->semaphore);
}

/* Blocks until the signal, and releases the completion. */
static inline void completion_wait(struct completion *c)
{
    uv_sem_wait(&c->semaphore);
    uv_sem_destroy(&c->semaphore);
}
