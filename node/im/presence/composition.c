/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/composition.h"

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
    return p->input->origin == COMPOSITION_CLIENT || p->input->origin == COMPOSITION_SESSION;
}

/* A resource and a published tuple with the same id are different services. */
static bool composition_is_replaced(const struct composition_input *inputs, size_t count,
                                    size_t index, struct span id)
{
    for (size_t i = index + 1; i < count; i++)
        for (size_t k = 0; k < inputs[i].state->tuple_count; k++)
            if (inputs[i].origin == inputs[index].origin &&
                span_equal(inputs[i].state->tuples[k].id, id))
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
    for (size_t i = 0; i < s->tuple_count; i++) {
        const struct presence_state_tuple *t = &s->tuples[i];
        const bool is_occupied = input->origin == COMPOSITION_PHONE &&
                                 ((s->activities | t->activities) & COMPOSITION_OCCUPIED);
        if ((t->is_open || is_occupied) &&
            !composition_is_replaced(inputs, count, index, t->id)) {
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
    return absent == UINT32_MAX ? activities : activities | absent;
}

static struct presence_state *composition_state(const struct composition_part *parts,
                                                size_t count)
{
    struct presence_state_tuple tuples[PRESENCE_STATE_TUPLES_MAX];
    struct presence_state fields = {.activities = composition_person(parts, count),
                                    .tuples = tuples};
    for (size_t i = 0; i < count; i++) {
        const struct presence_state *s = parts[i].input->state;
        const bool agrees = presence_state_summary(parts[i].activities) ==
                            presence_state_summary(fields.activities);
        for (size_t k = 0; k < s->tuple_count; k++) {
            if (!(parts[i].shown >> k & 1) || fields.tuple_count == PRESENCE_STATE_TUPLES_MAX)
                continue;
            struct presence_state_tuple *t = &tuples[fields.tuple_count++];
            *t = s->tuples[k];
            t->is_open = true;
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

struct composition composition_merge(const struct composition_input *inputs, size_t count,
                                     bool is_always_shown)
{
    struct composition_part parts[COMPOSITION_INPUTS_MAX];
    struct composition result = {0};
    count = count < COMPOSITION_INPUTS_MAX ? count : COMPOSITION_INPUTS_MAX;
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
    bool is_open = result.is_signed_in, has_news = override != NULL;
    size_t published_count = 0;
    for (size_t i = 0; i < count && parts[i].input->origin != COMPOSITION_SESSION; i++) {
        const uint32_t news = COMPOSITION_OCCUPIED & ~(uint32_t)PRESENCE_STATE_ALERTING;
        is_open = is_open || (is_always_shown && parts[i].shown &&
                              parts[i].input->origin != COMPOSITION_OVERRIDE);
        has_news = has_news || (parts[i].activities & news) ||
                   (parts[i].shown && composition_is_client(&parts[i]));
        published_count++;
    }
    result.state = composition_state(parts, is_open ? count : 0);
    if (is_open && has_news)
        result.published = published_count == count ? presence_state_ref(result.state)
                                                    : composition_state(parts, published_count);
    return result;
}
