/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/log_output.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/sys/metric.h"
#include "base/util/strbuf.h"

static struct {
    pthread_mutex_t lock; /* guards all members */
    pthread_cond_t changed;
    pthread_t thread;
    bool is_started, is_stopping;
    struct strbuf queue, writing; /* the thread takes the whole queue at once */
    uint64_t lost;                /* not reported yet */
    struct metric *lost_total;
} output = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

static bool output_is_writable(int timeout_ms)
{
    struct pollfd p = {.fd = STDERR_FILENO, .events = POLLOUT};
    return poll(&p, 1, timeout_ms) == 1;
}

/* Gives up when the reader is gone. */
static void output_write_all(struct span bytes)
{
    while (bytes.size > 0) {
        const ssize_t written = write(STDERR_FILENO, bytes.ptr, bytes.size);
        if (written > 0)
            bytes = span_from(bytes, (size_t)written);
        else if (written < 0 && errno == EAGAIN)
            (void)output_is_writable(-1);
        else if (written == 0 || errno != EINTR)
            return;
    }
}

static void *output_run(void *arg)
{
    (void)pthread_mutex_lock(&output.lock);
    while (!output.is_stopping || output.queue.size > 0) {
        if (output.queue.size == 0) {
            (void)pthread_cond_wait(&output.changed, &output.lock);
            continue;
        }
        output.writing = output.queue;
        output.queue = (struct strbuf){0};
        const struct span bytes = strbuf_span(&output.writing);
        (void)pthread_mutex_unlock(&output.lock);
        output_write_all(bytes);
        (void)pthread_mutex_lock(&output.lock);
        strbuf_done(&output.writing);
    }
    output.is_started = false;
    (void)pthread_mutex_unlock(&output.lock);
    return arg;
}

void log_output_start(void)
{
    sigset_t all, former;
    struct metric *lost = metric_counter(
        "log_lines_lost_total", "Log lines dropped because their reader was too slow.");
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &former);
    (void)pthread_mutex_lock(&output.lock);
    output.lost_total = lost;
    output.is_stopping = false;
    output.is_started = pthread_create(&output.thread, NULL, output_run, NULL) == 0;
    if (output.is_started)
        (void)pthread_setname_np(output.thread, "log-output");
    (void)pthread_mutex_unlock(&output.lock);
    (void)pthread_sigmask(SIG_SETMASK, &former, NULL);
}

void log_output_stop(void)
{
    struct timespec deadline;
    (void)pthread_mutex_lock(&output.lock);
    const bool is_started = output.is_started;
    output.is_stopping = true;
    (void)pthread_cond_signal(&output.changed);
    (void)pthread_mutex_unlock(&output.lock);
    (void)clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_sec++;
    if (is_started && pthread_timedjoin_np(output.thread, NULL, &deadline) != 0)
        (void)pthread_detach(output.thread);
}

bool log_output_is_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    struct stat about;
    char own[2 * sizeof("18446744073709551615")];
    if (!stream || fstat(STDERR_FILENO, &about) < 0)
        return false;
    (void)snprintf(own, sizeof(own), "%ju:%ju", (uintmax_t)about.st_dev,
                   (uintmax_t)about.st_ino);
    return strcmp(own, stream) == 0;
}

void log_output_write(struct span line)
{
    (void)pthread_mutex_lock(&output.lock);
    const size_t waiting = output.queue.size + output.writing.size;
    /* POLLOUT promises room for PIPE_BUF bytes. */
    if (!output.is_started ||
        (waiting == 0 && line.size <= PIPE_BUF && output_is_writable(0))) {
        output_write_all(line);
    } else if (waiting + line.size <= LOG_OUTPUT_QUEUE_MAX) {
        strbuf_add(&output.queue, line);
        (void)pthread_cond_signal(&output.changed);
    } else {
        output.lost++;
        metric_add(output.lost_total, 1);
    }
    (void)pthread_mutex_unlock(&output.lock);
}

uint64_t log_output_take_lost(void)
{
    (void)pthread_mutex_lock(&output.lock);
    const uint64_t lost = output.queue.size + output.writing.size == 0 ? output.lost : 0;
    output.lost -= lost;
    (void)pthread_mutex_unlock(&output.lock);
    return lost;
}
