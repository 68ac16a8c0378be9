/* SPDX-License-Identifier: Apache-2.0 */
/* Reader-writer lock for data that one thread changes briefly. A waiting writer has priority
 * over new readers. Hold it briefly; it is not recursive. */
#pragma once

#include <pthread.h>
#include <stdlib.h>

struct rwlock {
    pthread_rwlock_t lock;
};

/* For a static lock, in place of rwlock_init(). */
#define RWLOCK_INITIALIZER {PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP}

static inline void rwlock_init(struct rwlock *l)
{
    pthread_rwlockattr_t attributes;
    if (pthread_rwlockattr_init(&attributes) != 0 ||
        pthread_rwlockattr_setkind_np(&attributes,
                                      PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP) != 0 ||
        pthread_rwlock_init(&l->lock, &attributes) != 0)
        abort();
    (void)pthread_rwlockattr_destroy(&attributes);
}

static inline void rwlock_done(struct rwlock *l)
{
    (void)pthread_rwlock_destroy(&l->lock);
}

static inline void rwlock_read(struct rwlock *l)
{
    if (pthread_rwlock_rdlock(&l->lock) != 0)
        abort();
}

static inline void rwlock_write(struct rwlock *l)
{
    if (pthread_rwlock_wrlock(&l->lock) != 0)
        abort();
}

static inline void rwlock_leave(struct rwlock *l)
{
    (void)pthread_rwlock_unlock(&l->lock);
}
