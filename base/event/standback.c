/* SPDX-License-Identifier: Apache-2.0 */
#include "base/event/standback.h"

#include <assert.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

struct standback {
    int by;
    void (*start)(void *arg);
    void *arg;
};

void standback_thread(int by)
{
    assert(by >= 1 && by <= 19);
    const int own = getpriority(PRIO_PROCESS, (id_t)getpid()); /* Linux: of the main thread */
    (void)setpriority(PRIO_PROCESS, (id_t)gettid(), own + by);
}

static void *standback_starter(void *arg)
{
    const struct standback *s = arg;
    standback_thread(s->by);
    s->start(s->arg);
    return NULL;
}

static pthread_mutex_t starting = PTHREAD_MUTEX_INITIALIZER;

void standback_start(bool *is_started, int by, void (*start)(void *arg), void *arg)
{
    struct standback s = {.by = by, .start = start, .arg = arg};
    pthread_t thread;
    (void)pthread_mutex_lock(&starting);
    if (*is_started)
        (void)0;
    else if (pthread_create(&thread, NULL, standback_starter, &s) != 0)
        start(arg); /* they do not give way, but they are there */
    else
        (void)pthread_join(thread, NULL);
    *is_started = true;
    (void)pthread_mutex_unlock(&starting);
}
