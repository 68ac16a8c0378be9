/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/presence/call_state.h"

#include "base/util/fnv.h"

uint32_t call_state_activities(const struct presence_dialog *dialogs, size_t count)
{
    uint32_t activities = 0;

    for (size_t i = 0; i < count; i++)
        if (dialogs[i].state != PRESENCE_DIALOG_TERMINATED)
            activities |= dialogs[i].state == PRESENCE_DIALOG_CONFIRMED ||
                                  dialogs[i].direction == PRESENCE_DIALOG_INITIATOR
                              ? PRESENCE_STATE_ON_THE_PHONE
                              : PRESENCE_STATE_ALERTING;
    return activities;
}

size_t call_state_of_activities(uint32_t activities, struct presence_dialog ret_dialogs[2])
{
    size_t count = 0;

    if (activities & PRESENCE_STATE_ON_THE_PHONE)
        ret_dialogs[count++] =
            (struct presence_dialog){.id = SPAN("call"), .state = PRESENCE_DIALOG_CONFIRMED};
    if (activities & PRESENCE_STATE_ALERTING)
        ret_dialogs[count++] = (struct presence_dialog){.id = SPAN("ringing"),
                                                        .state = PRESENCE_DIALOG_EARLY,
                                                        .direction = PRESENCE_DIALOG_RECIPIENT};
    return count;
}

struct presence_state *call_state_new(const struct presence_dialog *dialogs, size_t count)
{
    struct presence_dialog ordered[PRESENCE_DIALOG_MAX];
    struct presence_state fields = {.tuple_count = 1, .dialogs = ordered};
    char id[] = "dialog-00000000";
    uint32_t hash = FNV_32_START;

    for (int is_ended = 0; is_ended < 2; is_ended++)
        for (size_t i = 0; i < count && fields.dialog_count < PRESENCE_DIALOG_MAX; i++)
            if ((dialogs[i].state == PRESENCE_DIALOG_TERMINATED) == is_ended)
                ordered[fields.dialog_count++] = dialogs[i];
    /* The tuple's ID names the call. It is a hash (FNV-1a), because a dialog ID is often the
     * Call-ID. */
    if (count > 0)
        hash = fnv_32_add(hash, ordered[0].id);
    for (size_t i = sizeof(id) - 1; hash; hash >>= 4)
        id[--i] = "0123456789abcdef"[hash & 15];
    fields.activities = call_state_activities(ordered, fields.dialog_count);
    const struct presence_state_tuple tuple = {.id = span_text(id),
                                               .activities = fields.activities,
                                               .capabilities = PRESENCE_STATE_AUDIO,
                                               .is_open = true};
    fields.tuples = &tuple;
    return presence_state_new(&fields);
}

static const struct presence_dialog *call_state_find(const struct presence_state *state,
                                                     const struct presence_dialog *wanted)
{
    for (size_t i = 0; state && i < state->dialog_count; i++) {
        const struct presence_dialog *d = &state->dialogs[i];
        if (span_equal(d->id, wanted->id) &&
            (!d->line.size || !wanted->line.size || span_equal(d->line, wanted->line)))
            return d;
    }
    return NULL;
}

static struct presence_dialog call_state_advance(const struct presence_dialog *former,
                                                 struct presence_dialog d, bool is_partial)
{
    if (!former)
        return d;
    if (former->state == PRESENCE_DIALOG_TERMINATED)
        return d.call_id.size && d.remote_tag.size && span_equal(d.call_id, former->call_id) &&
                       span_equal(d.remote_tag, former->remote_tag)
                   ? *former
                   : d;
    if (!is_partial && d.state != PRESENCE_DIALOG_TERMINATED)
        return d;
    for (size_t i = 0; i < PRESENCE_DIALOG_TEXTS; i++)
        d.texts[i] = d.texts[i].size ? d.texts[i] : former->texts[i];
    d.direction = d.direction ? d.direction : former->direction;
    return d;
}

struct presence_state *call_state_apply(const struct presence_state *former,
                                        const struct presence_state *update, bool is_partial)
{
    struct presence_dialog dialogs[2 * PRESENCE_DIALOG_MAX];
    size_t count = 0;

    for (size_t i = 0; i < update->dialog_count; i++)
        dialogs[count++] = call_state_advance(call_state_find(former, &update->dialogs[i]),
                                              update->dialogs[i], is_partial);
    for (size_t i = 0; is_partial && former && i < former->dialog_count; i++)
        if (!call_state_find(update, &former->dialogs[i]))
            dialogs[count++] = former->dialogs[i];
    return call_state_new(dialogs, count);
}

struct presence_state *call_state_without(const struct presence_state *state,
                                          const struct presence_state *update)
{
    struct presence_dialog dialogs[PRESENCE_DIALOG_MAX];
    size_t count = 0;

    for (size_t i = 0; i < state->dialog_count; i++) {
        const struct presence_dialog *d = &state->dialogs[i];
        const struct presence_dialog *named = call_state_find(update, d);
        if (!named ||
            (named->call_id.size && d->call_id.size && !span_equal(named->call_id, d->call_id)))
            dialogs[count++] = *d;
    }
    return count == state->dialog_count ? NULL : call_state_new(dialogs, count);
}

struct presence_state *call_state_with_ended(const struct presence_state *former,
                                             struct presence_state *next)
{
    struct presence_dialog dialogs[PRESENCE_DIALOG_MAX];
    bool has_new = false;
    size_t count = 0;

    if (!former || former->dialog_count == 0)
        return presence_state_ref(next);
    for (; count < next->dialog_count; count++) {
        const struct presence_dialog *known = call_state_find(former, &next->dialogs[count]);
        has_new = has_new || !known || known->state == PRESENCE_DIALOG_TERMINATED;
        dialogs[count] = next->dialogs[count];
    }
    for (size_t i = 0; i < former->dialog_count && count < PRESENCE_DIALOG_MAX; i++) {
        const struct presence_dialog *d = &former->dialogs[i];
        if (call_state_find(next, d) || (has_new && d->state == PRESENCE_DIALOG_TERMINATED))
            continue;
        dialogs[count++] = (struct presence_dialog){.id = d->id,
                                                    .line = d->line,
                                                    .call_id = d->call_id,
                                                    .local_tag = d->local_tag,
                                                    .remote_tag = d->remote_tag,
                                                    .direction = d->direction};
    }
    return presence_state_with_dialogs(next, dialogs, count);
}

bool call_state_has_call(const struct presence_state *state)
{
    uint32_t activities =
        state->activities | call_state_activities(state->dialogs, state->dialog_count);
    for (size_t i = 0; i < state->tuple_count; i++)
        activities |= state->tuples[i].activities;
    return activities &
           (PRESENCE_STATE_ON_THE_PHONE | PRESENCE_STATE_BUSY | PRESENCE_STATE_ALERTING);
}
