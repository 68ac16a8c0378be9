/* SPDX-License-Identifier: Apache-2.0 */
#include "node/push/push_progress.h"

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/push/push_device.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"

struct push_progress_record {
    uint64_t index, pushed_us;
};

static void push_progress_clear(struct hashmap *records)
{
    void *value = NULL;
    for (size_t at = 0; hashmap_next(records, &at, NULL, &value);)
        free(value);
    hashmap_done(records);
    *records = (struct hashmap){0};
}

Admin__PushDevice *push_progress_read(const struct push_progress *p, struct span name,
                                      struct arena *arena)
{
    const struct push_progress_record *records[] = {hashmap_find(&p->proposed, name),
                                                    hashmap_find(&p->waiting, name)};
    Admin__PushDevice *device = NULL;

    if (OBJECT_READ(im_view(p->worker->im), kinds_push_device, name, arena, &device) != 1)
        return NULL;
    for (size_t i = 0; i < COUNT_OF(records); i++) {
        if (!records[i])
            continue;
        device->pushed_index = MAX(records[i]->index, device->pushed_index);
        device->pushed_us = records[i]->pushed_us ? records[i]->pushed_us : device->pushed_us;
    }
    return device;
}

static void push_progress_flush(struct push_progress *p);

static void push_progress_due(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    push_progress_flush(arg);
}

/* An operation expects the version that it was made from, so it waits for earlier commands. */
static void push_progress_schedule(struct push_progress *p)
{
    if (p->flight_count > 0 || hashmap_count(&p->waiting) == 0 || wheel_is_set(&p->timer) ||
        p->is_closed)
        return;
    p->timer = (struct wheel_timer){.expired = push_progress_due, .arg = p};
    loop_timer_after(p->worker->loop, &p->timer, PUSH_PROGRESS_DELAY_MS);
}

static void push_progress_answered(int rc, const Store__Result *result, void *arg)
{
    struct push_progress *p = arg;
    (void)rc, (void)result;
    if (--p->flight_count > 0)
        return;
    push_progress_clear(&p->proposed);
    if (p->is_closed)
        push_progress_flush(p);
    else
        push_progress_schedule(p);
}

static void push_progress_propose(struct push_progress *p, struct object_batch *batch)
{
    if (batch->count > 0) {
        p->flight_count++;
        im_commit(p->worker, object_batch_command(batch), push_progress_answered, p);
    }
    object_batch_done(batch);
    *batch = (struct object_batch){0};
}

static void push_progress_flush(struct push_progress *p)
{
    struct object_batch batch = {0};
    struct span name;

    p->proposed = p->waiting;
    p->waiting = (struct hashmap){0};
    for (size_t at = 0; hashmap_next(&p->proposed, &at, &name, NULL);) {
        CLEANUP(arena_done) struct arena arena = {0};
        const Admin__PushDevice *device = push_progress_read(p, name, &arena);
        if (!device)
            continue;
        push_device_stage(&batch, device, OBJECT_BATCH_REPLACE);
        batch.ops[batch.count - 1]->is_required = false; /* it may be renewed or removed */
        if (object_batch_is_full(&batch))
            push_progress_propose(p, &batch);
    }
    push_progress_propose(p, &batch);
    if (p->flight_count == 0)
        push_progress_clear(&p->proposed);
}

void push_progress_add(struct push_progress *p, struct span name, uint64_t index,
                       uint64_t pushed_us)
{
    struct push_progress_record *record = hashmap_find(&p->waiting, name);

    if (!record) {
        record = mem_zeroed(1, sizeof(*record));
        (void)hashmap_set(&p->waiting, name, record);
    }
    record->index = MAX(index, record->index);
    record->pushed_us = pushed_us ? pushed_us : record->pushed_us;
    push_progress_schedule(p);
}

void push_progress_close(struct push_progress *p)
{
    p->is_closed = true;
    wheel_cancel(loop_wheel(p->worker->loop), &p->timer);
    if (p->flight_count == 0)
        push_progress_flush(p);
}

void push_progress_done(struct push_progress *p)
{
    push_progress_clear(&p->waiting);
    push_progress_clear(&p->proposed);
}
