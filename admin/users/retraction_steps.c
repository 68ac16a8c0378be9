/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/retraction_steps.h"

#include "base/event/loop.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/jobs/job_module.h"
#include "replication/raft/command.h"
#include "replication/read/read_retraction.h"
#include "replication/replica.h"

enum { RETRACTION_POLL_MS = 1000 };

struct retraction_steps {
    struct services_context *services;
    struct wheel_timer timer;
    struct strbuf key;
    uint64_t proposed_ms;
    bool is_closed;
};

static void retraction_steps_answered(int rc, const Store__Result *result, void *arg)
{
    struct retraction_steps *s = arg;
    const uint64_t took_ms = loop_now_ms(s->services->loop) - s->proposed_ms;
    const bool is_done = rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE;

    if (!s->is_closed)
        loop_timer_after(s->services->loop, &s->timer,
                         is_done ? MIN(took_ms, RETRACTION_POLL_MS) : RETRACTION_POLL_MS);
}

static void retraction_steps_poll(struct wheel_timer *timer, void *arg)
{
    struct retraction_steps *s = arg;
    Store__RetractionStep step = STORE__RETRACTION_STEP__INIT;

    if (!job_module_is_runner(s->services) ||
        read_retraction_next(replica_view(s->services->replica), &s->key) != 1) {
        services_watch_await(s->services, timer, CONFIG_WATCH_FOREVER);
        return;
    }
    step.key = (ProtobufCBinaryData){s->key.size, (uint8_t *)s->key.data};
    s->proposed_ms = loop_now_ms(s->services->loop);
    services_propose_silent(s->services, STORE_COMMAND(RETRACTION_STEP, retraction_step, &step),
                            retraction_steps_answered, s);
}

static void *retraction_steps_open(struct services_context *services)
{
    struct retraction_steps *s = mem_zeroed(1, sizeof(*s));

    s->services = services;
    s->timer = (struct wheel_timer){.expired = retraction_steps_poll, .arg = s};
    loop_timer_after(services->loop, &s->timer, RETRACTION_POLL_MS);
    return s;
}

static void retraction_steps_close(void *state)
{
    struct retraction_steps *s = state;

    s->is_closed = true;
    wheel_cancel(loop_wheel(s->services->loop), &s->timer);
}

static void retraction_steps_free(void *state)
{
    struct retraction_steps *s = state;

    strbuf_done(&s->key);
    free(s);
}

const struct services_module retraction_steps_module = {.open = retraction_steps_open,
                                                        .close = retraction_steps_close,
                                                        .free = retraction_steps_free};
