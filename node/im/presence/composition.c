/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/composition.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/presence/call_state.h"

enum {
    /* These activities apply if any source reports them. */
    COMPOSITION_OCCUPIED = PRESENCE_STATE_ALERTING | PRESENCE_STATE_BUSY |
                           PRESENCE_STATE_MEETING | PRESENCE_STATE_ON_THE_PHONE |
                           PRESENCE_STATE_DND,
    /* These apply only if no client is more reachable. A smaller number is more reachable. */
    COMPOSITION_ABSENT =
        PRESENCE_STATE_IDLE | PRESENCE_STATE_AWAY | PRESENCE_STATE_EXTENDED_AWAY,
};

/* The contribution of one input. */
struct composition_part {
    const struct composition_input *input;
    uint32_t shown;      /* one bit for each tuple that is part of the result */
    uint32_t activities; /* of the person and those tuples */
};

static bool composition_is_client(const struct composition_part *p)
{
    return p->input->origin == COMPOSITION_CLIENT || p->input->origin == COMPOSITION_SESSION ||
           p->input->origin == COMPOSITION_REGISTRATION;
}

static bool composition_is_replaced(const struct composition_input *inputs, size_t count,
                                    size_t index)
{
    for (size_t i = 0; inputs[index].origin == COMPOSITION_REGISTRATION && i < count; i++)
        if (inputs[i].origin == COMPOSITION_CLIENT || inputs[i].origin == COMPOSITION_SESSION
                ? inputs[i].state->tuple_count > 0
                : inputs[i].origin == COMPOSITION_REGISTRATION && i > index)
            return true;
    for (size_t i = index + 1; inputs[index].key.size && i < count; i++)
        if (span_equal(inputs[i].key, inputs[index].key))
            return true;
    return false;
}

/* A phone reports a call as "busy". */
static uint32_t composition_activities(const struct composition_input *input, uint32_t bits)
{
    if (input->origin != COMPOSITION_PHONE || !(bits & PRESENCE_STATE_BUSY))
        return bits;
    return (bits & ~(uint32_t)PRESENCE_STATE_BUSY) | PRESENCE_STATE_ON_THE_PHONE;
}

static struct composition_part composition_part_of(const struct composition_input *inputs,
                                                   size_t count, size_t index)
{
    const struct composition_input *input = &inputs[index];
    const struct presence_state *s = input->state;
    struct composition_part part = {.input = input};
    if (composition_is_replaced(inputs, count, index)) {
        static const struct presence_state nothing;
        static const struct composition_input replaced = {COMPOSITION_PHONE, &nothing, {0}};
        return (struct composition_part){.input = &replaced};
    }
    for (size_t i = 0; i < s->tuple_count; i++) {
        const struct presence_state_tuple *t = &s->tuples[i];
        const bool is_occupied = input->origin == COMPOSITION_PHONE &&
                                 ((s->activities | t->activities) & COMPOSITION_OCCUPIED);
        if (t->is_open || is_occupied) {
            part.shown |= UINT32_C(1) << i;
            part.activities |= t->activities;
        }
    }
    if (part.shown || s->tuple_count == 0)
        part.activities |= s->activities;
    part.activities = composition_activities(input, part.activities);
    return part;
}

static void composition_clear_phone_dnd(struct composition_part *parts, size_t count)
{
    bool is_cleared = false;
    for (size_t i = count; i-- > 0;) {
        if (parts[i].input->origin != COMPOSITION_PHONE)
            continue;
        if (is_cleared)
            parts[i].activities &= ~(uint32_t)PRESENCE_STATE_DND;
        is_cleared = is_cleared || (parts[i].activities & PRESENCE_STATE_AVAILABLE);
    }
}

/* The override in force, or NULL. */
static const struct composition_part *composition_override(const struct composition_part *parts,
                                                           size_t count)
{
    for (size_t i = count; i-- > 0;)
        if (parts[i].input->origin == COMPOSITION_OVERRIDE && parts[i].shown)
            return &parts[i];
    return NULL;
}

static bool composition_is_out_of_office(const struct composition_part *parts, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (parts[i].input->origin == COMPOSITION_CALENDAR &&
            (parts[i].activities & PRESENCE_STATE_AWAY))
            return true;
    return false;
}

static uint32_t composition_person(const struct composition_part *parts, size_t count)
{
    const struct composition_part *override = composition_override(parts, count);
    uint32_t activities = 0, absent = UINT32_MAX;
    if (override)
        return override->activities & (COMPOSITION_OCCUPIED | COMPOSITION_ABSENT);
    for (size_t i = 0; i < count; i++) {
        activities |= parts[i].activities & (COMPOSITION_OCCUPIED | PRESENCE_STATE_CHAT);
        if (parts[i].shown && composition_is_client(&parts[i]) &&
            (parts[i].activities & COMPOSITION_ABSENT) < absent)
            absent = parts[i].activities & COMPOSITION_ABSENT;
    }
    if (composition_is_out_of_office(parts, count))
        activities |= PRESENCE_STATE_AWAY;
    return absent == UINT32_MAX ? activities : activities | absent;
}

/* parts: the publications. */
static enum composition_occupation composition_occupation(const struct composition_part *parts,
                                                          size_t count)
{
    if (presence_state_summary(composition_person(parts, count)) >= PRESENCE_STATE_BUSY)
        return COMPOSITION_BELOW_DND;
    if (composition_override(parts, count))
        return COMPOSITION_ABOVE_DND;
    return composition_is_out_of_office(parts, count) ? COMPOSITION_BELOW_DND
                                                      : COMPOSITION_UNOCCUPIED;
}

/* The id with a suffix, for the nth use of it. */
static struct span composition_rename(struct span id, size_t n, struct arena *arena)
{
    return span_text(
        arena_printf(arena, "%.*s-%zu", SPAN_ARG(utf8_cut(id, PRESENCE_STATE_ID_MAX - 8)), n));
}

static struct span composition_tuple_id(const struct presence_state *fields, struct span id,
                                        struct arena *arena)
{
    struct span unique = id;
    for (size_t i = 0, n = 1; i < fields->tuple_count;)
        if (span_equal(fields->tuples[i++].id, unique)) {
            unique = composition_rename(id, ++n, arena);
            i = 0;
        }
    return unique;
}

/* The dialogs of the result. */
struct composition_calls {
    struct presence_dialog dialogs[PRESENCE_DIALOG_MAX];
    size_t count;
};

/* A call that several sources report is listed once, in its most advanced state. */
static void composition_add_dialog(struct composition_calls *calls,
                                   const struct presence_dialog *d, struct arena *arena)
{
    struct span id = d->id;
    for (size_t i = 0, n = 1; i < calls->count;) {
        struct presence_dialog *known = &calls->dialogs[i++];
        if (!span_equal(known->id, id))
            continue;
        if (span_equal(known->call_id, d->call_id) && span_equal(known->line, d->line)) {
            *known = d->state >= known->state ? *d : *known;
            known->id = id;
            return;
        }
        id = composition_rename(d->id, ++n, arena);
        i = 0;
    }
    if (calls->count < PRESENCE_DIALOG_MAX) {
        calls->dialogs[calls->count] = *d;
        calls->dialogs[calls->count++].id = id;
    }
}

static void composition_calls(const struct composition_part *parts, size_t count,
                              struct arena *arena, struct composition_calls *calls)
{
    struct presence_dialog implied[2];
    uint32_t activities = 0;
    calls->count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct presence_state *s = parts[i].input->state;
        activities |= parts[i].activities;
        for (size_t k = 0; k < s->dialog_count; k++)
            if (s->dialogs[k].state != PRESENCE_DIALOG_TERMINATED)
                composition_add_dialog(calls, &s->dialogs[k], arena);
    }
    activities &= ~call_state_activities(calls->dialogs, calls->count);
    for (size_t i = 0, n = call_state_of_activities(activities, implied); i < n; i++)
        composition_add_dialog(calls, &implied[i], arena);
}

static struct presence_state *composition_state(const struct composition_part *parts,
                                                size_t count,
                                                const struct composition_calls *calls,
                                                struct arena *arena)
{
    struct presence_state_tuple tuples[PRESENCE_STATE_TUPLES_MAX];
    struct presence_state fields = {.activities = composition_person(parts, count),
                                    .tuples = tuples,
                                    .dialogs = calls->dialogs,
                                    .dialog_count = calls->count};
    for (size_t i = 0; i < count; i++) {
        const struct presence_state *s = parts[i].input->state;
        const bool is_client = parts[i].input->origin == COMPOSITION_CLIENT;
        if (is_client && parts[i].shown && s->rich.size)
            fields.rich = s->rich;
        const bool agrees = presence_state_summary(parts[i].activities) ==
                            presence_state_summary(fields.activities);
        for (size_t k = 0; k < s->tuple_count; k++) {
            if (!(parts[i].shown >> k & 1) || fields.tuple_count == PRESENCE_STATE_TUPLES_MAX)
                continue;
            struct presence_state_tuple *t = &tuples[fields.tuple_count];
            *t = s->tuples[k];
            t->id = composition_tuple_id(&fields, t->id, arena);
            fields.tuple_count++;
            t->is_open = true;
            t->rich = is_client ? t->rich : SPAN_NONE;
            t->activities =
                composition_activities(parts[i].input, t->activities) & parts[i].activities;
            if (agrees && t->note.size) {
                fields.note = t->note;
                fields.lang = t->lang.size ? t->lang : s->lang;
            }
        }
        if (agrees && s->note.size && (parts[i].shown || s->tuple_count == 0)) {
            fields.note = s->note;
            fields.lang = s->lang;
        }
    }
    return presence_state_new(&fields);
}

/* An offline user keeps the note and rich presence of the last client that published either. */
static struct presence_state *composition_offline(const struct composition_part *parts,
                                                  size_t count,
                                                  const struct composition_calls *calls)
{
    struct presence_state fields = {.dialogs = calls->dialogs, .dialog_count = calls->count};
    for (size_t i = count; i-- > 0 && !fields.note.size && !fields.rich.size;) {
        const struct presence_state *s = parts[i].input->state;
        if (parts[i].input->origin != COMPOSITION_CLIENT || s->tuple_count == 0)
            continue;
        fields.note = s->note.size ? s->note : s->tuples[0].note;
        fields.lang = s->note.size ? s->lang : s->tuples[0].lang;
        fields.rich = s->rich;
    }
    return presence_state_new(&fields);
}

struct composition composition_merge(const struct composition_input *inputs, size_t count,
                                     bool is_always_shown)
{
    struct composition_part parts[COMPOSITION_INPUTS_MAX];
    CLEANUP(arena_done) struct arena arena = {0};
    struct composition_calls calls;
    struct composition result = {0};
    count = MIN(count, COMPOSITION_INPUTS_MAX);
    for (size_t i = 0; i < count; i++) {
        parts[i] = composition_part_of(inputs, count, i);
        if (!composition_is_client(&parts[i]))
            continue;
        result.is_signed_in = result.is_signed_in || parts[i].shown;
        result.is_client_dnd =
            result.is_client_dnd || (parts[i].activities & PRESENCE_STATE_DND);
    }
    const struct composition_part *override = composition_override(parts, count);
    if (override)
        result.is_client_dnd = override->activities & PRESENCE_STATE_DND;
    result.is_client_dnd = result.is_client_dnd && result.is_signed_in;
    composition_clear_phone_dnd(parts, count);
    bool is_open = result.is_signed_in, has_client = false;
    size_t published_count = 0;
    for (size_t i = 0; i < count && parts[i].input->origin != COMPOSITION_SESSION; i++) {
        is_open = is_open || (is_always_shown && parts[i].shown &&
                              parts[i].input->origin != COMPOSITION_OVERRIDE);
        has_client = has_client || (parts[i].shown && composition_is_client(&parts[i]));
        published_count++;
    }
    composition_calls(parts, count, &arena, &calls);
    result.state = is_open ? composition_state(parts, count, &calls, &arena)
                           : composition_offline(parts, count, &calls);
    if (is_open)
        result.occupation = composition_occupation(parts, published_count);
    if (has_client || result.occupation)
        result.published = published_count == count
                               ? presence_state_ref(result.state)
                               : composition_state(parts, published_count, &calls, &arena);
    return result;
}
