/* SPDX-License-Identifier: Apache-2.0 */
#include "base/event/thread_nice.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/sys/log.h"
#include "base/util/err.h"

struct thread_nice {
    int by;
    void (*start)(void *arg);
    void *arg;
};

void thread_nice_thread(int by)
{
    assert(by >= 1 && by <= 19);
    const int own = getpriority(PRIO_PROCESS, (id_t)getpid()); /* on Linux, the main thread's */
    if (setpriority(PRIO_PROCESS, (id_t)gettid(), own + by) < 0) {
        const int rc = -errno;
        log_warn("thread: cannot lower the priority of a background thread", LOG_RC(rc));
    }
}

static void *thread_nice_starter(void *arg)
{
    const struct thread_nice *s = arg;
    thread_nice_thread(s->by);
    s->start(s->arg);
    return NULL;
}

static pthread_mutex_t starting = PTHREAD_MUTEX_INITIALIZER;

void thread_nice_start(bool *is_started, int by, void (*start)(void *arg), void *arg)
{
    struct thread_nice s = {.by = by, .start = start, .arg = arg};
    pthread_t thread;
    (void)pthread_mutex_lock(&starting);
    if (*is_started)
        (void)0;
    else if (pthread_create(&thread, NULL, thread_nice_starter, &s) != 0)
        start(arg); /* fall back to normal priority */
    else
        (void)pthread_join(thread, NULL);
    *is_started = true;
    (void)pthread_mutex_unlock(&starting);
}
