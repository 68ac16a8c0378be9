/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/name_lookup.h"

#include <netdb.h>

#include "base/event/lone_job.h"
#include "base/event/loop.h"
#include "base/util/backoff.h"
#include "base/util/mem.h"

/* The loop polls the job, so that an abandoned one never touches a loop that has ended. */
enum { NAME_LOOKUP_POLL_MIN_MS = 1, NAME_LOOKUP_POLL_MAX_MS = 32 };

struct name_lookup {
    struct loop *loop;
    struct lone_job *job; /* NULL: it could not be started */
    struct wheel_timer poll;
    uint64_t poll_ms;
    name_lookup_done_fn done;
    void *arg;
    struct name_lookup_result result; /* the job's until it is done */
    char name[];
};

static void name_lookup_work(void *arg)
{
    static const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                                          .ai_flags = AI_ADDRCONFIG};
    struct name_lookup *l = arg;
    struct name_lookup_result *r = &l->result;
    struct addrinfo *found = NULL;
    const int rc = getaddrinfo(l->name, NULL, &hints, &found);
    for (const struct addrinfo *a = found; a && r->count < NAME_LOOKUP_ADDRESSES_MAX;
         a = a->ai_next)
        r->count += getnameinfo(a->ai_addr, a->ai_addrlen, r->addresses[r->count],
                                NAME_LOOKUP_ADDRESS_SIZE, NULL, 0, NI_NUMERICHOST) == 0;
    if (found)
        freeaddrinfo(found);
    if (rc != EAI_AGAIN)
        r->rc = r->count > 0 ? 0 : UV_EAI_NONAME;
}

static void name_lookup_polled(struct wheel_timer *timer, void *arg)
{
    struct name_lookup *l = arg;
    if (l->job && !lone_job_is_done(l->job)) {
        l->poll_ms = backoff_next(l->poll_ms, NAME_LOOKUP_POLL_MIN_MS, NAME_LOOKUP_POLL_MAX_MS);
        loop_timer_after(l->loop, timer, l->poll_ms);
        return;
    }
    if (l->job)
        lone_job_join(l->job);
    l->done(&l->result, l->arg);
    free(l);
}

struct name_lookup *name_lookup_start(struct loop *loop, const char *name,
                                      name_lookup_done_fn done, void *arg)
{
    static atomic_int abandoned_count;
    struct name_lookup *l = mem_zeroed(1, sizeof(*l) + strlen(name) + 1);
    memcpy(l->name, name, strlen(name) + 1);
    l->loop = loop;
    l->done = done;
    l->arg = arg;
    l->result.rc = UV_EAI_AGAIN;
    l->poll = (struct wheel_timer){.expired = name_lookup_polled, .arg = l};
    l->job = lone_job_start_counted(&abandoned_count, name_lookup_work, l);
    loop_timer_after(loop, &l->poll, NAME_LOOKUP_POLL_MIN_MS);
    return l;
}

void name_lookup_cancel(struct name_lookup *l)
{
    if (!l)
        return;
    wheel_cancel(loop_wheel(l->loop), &l->poll);
    if (l->job)
        lone_job_abandon(l->job, free);
    else
        free(l);
}

bool name_lookup_has(const struct name_lookup_result *result, const char *address)
{
    for (size_t i = 0; i < result->count; i++)
        if (strcmp(result->addresses[i], address) == 0)
            return true;
    return false;
}

bool name_lookup_is_literal(const char *text)
{
    uint8_t bytes[16];
    return uv_inet_pton(AF_INET, text, bytes) == 0 || uv_inet_pton(AF_INET6, text, bytes) == 0;
}
