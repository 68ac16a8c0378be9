/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_state.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_user.h"
#include "proto/rpc/object/object_rules.h"

struct source_walk {
    struct phone_state_sources sources;
    struct arena *arena;
    uint64_t now_us;
};

static void source_walk_add(struct source_walk *walk, const Admin__LineState *state)
{
    if (state->expires_us && state->expires_us <= walk->now_us)
        return;
    walk->sources.flags |= state->flags;
    if (walk->sources.count == PHONE_STATE_SOURCES_MAX)
        return;
    Admin__LineState *copy = object_value_clone(state, walk->arena);
    copy->name = arena_text(walk->arena, span_text(state->name));
    copy->target = arena_text(walk->arena, span_text(state->target));
    copy->publisher = arena_text(walk->arena, span_text(state->publisher));
    copy->calls.data =
        (uint8_t *)arena_text(walk->arena, span_of(state->calls.data, state->calls.len));
    object_value_clear(copy, "uuid");
    walk->sources.at[walk->sources.count++] = copy;
}

struct phone_state_sources phone_state_sources(const struct statedb_view *view,
                                               const Admin__Line *line, struct arena *arena)
{
    struct source_walk walk = {.arena = arena, .now_us = wallclock_us()};
    OBJECT_EACH_FROM (kinds_phone_line_state, state, view, span_text(line->uuid), SPAN(""),
                      NULL)
        source_walk_add(&walk, state);
    return walk.sources;
}

uint32_t phone_state_merge(uint32_t a, uint32_t b)
{
    return ((a | b) & ~(uint32_t)PHONE_STATE_UNREGISTERED) | (a & b);
}

uint32_t phone_state_of_lines(const struct statedb_view *view, struct phone_line_list lines)
{
    CLEANUP(arena_done) struct arena arena = {0};
    uint32_t flags = PHONE_STATE_UNREGISTERED;

    for (size_t i = 0; i < lines.count; i++)
        flags = phone_state_merge(flags, phone_state_sources(view, lines.at[i], &arena).flags);
    return flags;
}

const char *phone_state_name(uint32_t flags)
{
    if (flags & PHONE_STATE_BUSY)
        return "busy";
    if (flags & PHONE_STATE_RINGING)
        return "ringing";
    return flags & PHONE_STATE_UNREGISTERED ? "unregistered" : "idle";
}

const char *phone_state_source(const Admin__LineState *state)
{
    const char *slash = strchr(state->name, '/');
    return slash ? slash + 1 : "";
}

void phone_state_put(struct object_batch *batch, const Admin__Line *line, const char *source,
                     const Admin__LineState *value)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    Admin__LineState state = *value;

    strbuf_printf(&name, "%s/%s", line->uuid, source);
    state.name = name.data;
    state.version = 0;
    object_batch_put(batch, &kinds_phone_line_state, &state, OBJECT_BATCH_PUT)
        ->row->expires_us = state.expires_us;
}

void phone_state_delete(struct object_batch *batch, const Admin__LineState *state)
{
    object_batch_delete(batch, &kinds_phone_line_state, span_text(state->name))->is_required =
        false;
}

void phone_state_set_dnd(struct object_batch *batch, const struct statedb_view *view,
                         const Admin__Line *line, bool is_on)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__LineState state = ADMIN__LINE_STATE__INIT;

    /* Always write: this node may not have seen the latest change yet. */
    state.flags = is_on ? PHONE_STATE_DND : 0;
    state.expires_us = is_on ? 0 : 1;
    phone_state_put(batch, line, PHONE_STATE_SOURCE_DND, &state);
    const struct phone_state_sources sources = phone_state_sources(view, line, &arena);
    for (size_t i = 0; !is_on && i < sources.count; i++) {
        state = *sources.at[i];
        state.flags &= ~(uint32_t)PHONE_STATE_CLIENT_DND;
        if (state.flags != sources.at[i]->flags)
            phone_state_put(batch, line, phone_state_source(&state), &state);
    }
}

struct phone_state_target phone_state_find(const struct statedb_view *view, struct span name,
                                           struct span host, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf uri = {0};
    Admin__EndUser *user = NULL;
    struct phone_state_target target = {.is_published = true};

    if (name.size == 0)
        return target;
    strbuf_printf(&uri, "%.*s@%.*s", SPAN_ARG(name), SPAN_ARG(host));
    if (host.size > 0)
        (void)directory_user_find(view, strbuf_span(&uri), arena, &user);
    if (user || directory_user_find(view, name, arena, &user) == 1)
        return (struct phone_state_target){
            .key = user->address,
            .is_user = true,
            .is_published = user->publish_phone_presence && !user->disabled,
            .lines = phone_line_by_user(view, span_text(user->address), arena)};
    target.lines = phone_line_by_number_or_device(view, name, arena);
    const bool is_number = target.lines.count > 0 && span_is(name, target.lines.at[0]->number);
    target.key =
        object_rules_fold(is_number ? name : span_text(phone_line_device(name, arena)), arena);
    target.is_ambiguous = is_number && phone_line_is_ambiguous(view, target.lines, NULL);
    if (target.is_ambiguous)
        target.lines.count = 0;
    const Admin__Line **at = target.lines.at;
    for (size_t i = 1; is_number && i < target.lines.count && at[0]->n_users == 0; i++)
        if (at[i]->n_users > 0) {
            const Admin__Line *unused = at[0];
            at[0] = at[i];
            at[i] = unused;
        }
    return target;
}
