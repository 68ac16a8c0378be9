/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/phone/line_watch.h"

#include "base/event/wakeup.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "proto/rpc/object/kinds_directory.h"
#include "replication/replica.h"

enum { WATCH_REST_FACTOR = 4 };

/* The lines that are not idle. */
struct line_flags {
    struct hashmap by_uuid; /* uint64_t, in the arena: a hash of the dialogs, then 32 flags */
    struct arena arena;
    uint64_t now_us, next_expiry_us;
};

struct line_watch {
    struct sip_context *context;
    struct line_watch_events events;
    struct wakeup *applied;
    struct wheel_timer timer;
    struct line_flags flags;
    uint64_t state_version, config_version;
    uint64_t state_rest_ms, config_rest_ms; /* earliest times of the next reads */
};

static uint64_t line_flags_get(const struct line_flags *flags, struct span uuid)
{
    const uint64_t *value = hashmap_find(&flags->by_uuid, uuid);
    return value ? *value : 0;
}

static void line_flags_done(struct line_flags *flags)
{
    hashmap_done(&flags->by_uuid);
    arena_done(&flags->arena);
}

/* Reports the lines of `these` that are not in `others`; with is_changed_too, also those whose
 * flags or dialogs differ. */
static void watch_report_lines(struct line_watch *watch, const struct line_flags *these,
                               const struct line_flags *others, bool is_changed_too)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Admin__Line *line = NULL;
    struct span uuid;
    void *value = NULL;

    for (size_t at = 0; hashmap_next(&these->by_uuid, &at, &uuid, &value);) {
        const uint64_t other = line_flags_get(others, uuid);
        if (other == *(uint64_t *)value || (other && !is_changed_too))
            continue;
        arena_reset(&arena);
        if (OBJECT_FIND(replica_view(watch->context->replica), kinds_phone_line, "uuid", uuid,
                        &arena, &line) == 1)
            watch->events.line_changed(watch->events.arg, line);
    }
}

static void watch_read_states(struct line_watch *watch, bool is_reported)
{
    CLEANUP(line_flags_done) struct line_flags former = watch->flags;

    watch->flags = (struct line_flags){.now_us = wallclock_us(), .next_expiry_us = UINT64_MAX};
    OBJECT_EACH (kinds_phone_line_state, state, replica_view(watch->context->replica), NULL) {
        const struct span uuid = span_of(state->name, strcspn(state->name, "/"));

        if (!state->flags || (state->expires_us && state->expires_us <= watch->flags.now_us))
            continue;
        if (state->expires_us && state->expires_us < watch->flags.next_expiry_us)
            watch->flags.next_expiry_us = state->expires_us;
        uint64_t *value = arena_zeroed(&watch->flags.arena, sizeof(*value));
        *value = state->flags | line_flags_get(&watch->flags, uuid);
        if (state->calls.len)
            *value += hashmap_hash(span_of(state->calls.data, state->calls.len)) << 32;
        (void)hashmap_set(&watch->flags.by_uuid, uuid, value);
    }
    if (!is_reported)
        return;
    watch_report_lines(watch, &watch->flags, &former, true);
    watch_report_lines(watch, &former, &watch->flags, false);
}

static uint64_t watch_rest_until(uint64_t started_ms)
{
    const uint64_t now_ms = monoclock_ms();
    return now_ms + (now_ms - started_ms) * WATCH_REST_FACTOR;
}

static void watch_look(struct line_watch *watch)
{
    const struct statedb_view *view = replica_view(watch->context->replica);
    const uint64_t state_version =
        1 + object_store_cache_version(view, &kinds_phone_line_state);
    const uint64_t config_version = 1 + object_store_cache_version(view, &kinds_phone_line) +
                                    object_store_cache_version(view, &kinds_directory_user) +
                                    object_store_cache_version(view, &kinds_phone_trunk);
    uint64_t now_ms = monoclock_ms(), wait_ms = 1000; /* for expiry */

    if (state_version != watch->state_version ||
        watch->flags.next_expiry_us <= wallclock_us()) {
        if (now_ms >= watch->state_rest_ms) {
            watch_read_states(watch, watch->config_version != 0);
            watch->state_version = state_version;
            watch->state_rest_ms = watch_rest_until(now_ms);
        } else {
            wait_ms = watch->state_rest_ms - now_ms;
        }
    }
    now_ms = monoclock_ms();
    if (config_version != watch->config_version && now_ms >= watch->config_rest_ms) {
        watch->config_version = config_version;
        watch->events.all_changed(watch->events.arg);
        watch->config_rest_ms = watch_rest_until(now_ms);
    } else if (config_version != watch->config_version &&
               watch->config_rest_ms - now_ms < wait_ms) {
        wait_ms = watch->config_rest_ms - now_ms;
    }
    struct loop *loop = watch->context->loop;
    loop_timer_after(loop, &watch->timer, wait_ms);
}

static void watch_timer_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    watch_look(arg);
}

static void watch_applied(uint64_t index, void *arg)
{
    (void)index;
    watch_look(arg);
}

struct line_watch *line_watch_new(struct sip_context *context,
                                  const struct line_watch_events *events)
{
    struct line_watch *watch = mem_zeroed(1, sizeof(*watch));

    watch->context = context;
    watch->events = *events;
    watch->timer = (struct wheel_timer){.expired = watch_timer_expired, .arg = watch};
    loop_timer_after(context->loop, &watch->timer, 0);
    /* Without the wakeup, the timer still finds every change. */
    if (wakeup_open(context->loop, watch_applied, watch, &watch->applied) == 0)
        replica_listen_to(context->replica, watch->applied, 0, 0);
    return watch;
}

void line_watch_free(struct line_watch *watch)
{
    if (!watch)
        return;
    if (watch->applied)
        replica_unlisten(watch->context->replica, watch->applied);
    wakeup_close(watch->applied);
    wheel_cancel(loop_wheel(watch->context->loop), &watch->timer);
    line_flags_done(&watch->flags);
    free(watch);
}

uint32_t line_watch_flags(const struct line_watch *watch, const Admin__Line *line)
{
    return (uint32_t)line_flags_get(&watch->flags, span_text(line->uuid));
}
