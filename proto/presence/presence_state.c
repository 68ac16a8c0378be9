/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/presence/presence_state.h"

#include <stdlib.h>

#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "presenced/live/v1/live.pb-c.h"

static void presence_state_release(struct shared_ref_value *value)
{
    free(CONTAINER_OF(value, struct presence_state, ref));
}

static size_t presence_state_size(struct span text, size_t max)
{
    return utf8_cut(text, max).size + 1;
}

/* Copies text to *room, which is zeroed, and advances it. */
static struct span presence_state_copy(char **room, struct span text, size_t max)
{
    const struct span cut = utf8_cut(text, max), copy = span_of(*room, cut.size);
    if (cut.size)
        memcpy(*room, cut.ptr, cut.size);
    *room += cut.size + 1;
    return copy;
}

static size_t presence_state_dialog_count(const struct presence_state *s)
{
    return MIN(s->dialog_count, PRESENCE_DIALOG_MAX);
}

static size_t presence_state_dialogs_size(const struct presence_state *fields)
{
    size_t size = presence_state_dialog_count(fields) * sizeof(*fields->dialogs);
    for (size_t i = 0; i < presence_state_dialog_count(fields); i++)
        for (size_t k = 0; k < PRESENCE_DIALOG_TEXTS; k++)
            size += presence_state_size(fields->dialogs[i].texts[k], PRESENCE_STATE_ID_MAX);
    return size;
}

/* Copies the dialogs to aligned memory, and returns the address after them. */
static char *presence_state_copy_dialogs(struct presence_state *s,
                                         const struct presence_state *fields, void *aligned)
{
    struct presence_dialog *dialogs = aligned;
    s->dialogs = dialogs;
    s->dialog_count = presence_state_dialog_count(fields);
    char *buffer = (char *)(dialogs + s->dialog_count);
    for (size_t i = 0; i < s->dialog_count; i++) {
        dialogs[i] = fields->dialogs[i];
        for (size_t k = 0; k < PRESENCE_DIALOG_TEXTS; k++)
            dialogs[i].texts[k] =
                presence_state_copy(&buffer, dialogs[i].texts[k], PRESENCE_STATE_ID_MAX);
    }
    return buffer;
}

/* Cutting would break its XML. */
static struct span presence_state_rich(struct span rich)
{
    return rich.size <= PRESENCE_STATE_RICH_MAX ? rich : SPAN_NONE;
}

struct presence_state *presence_state_new(const struct presence_state *fields)
{
    enum { ID = PRESENCE_STATE_ID_MAX, NOTE = PRESENCE_STATE_NOTE_MAX };
    const size_t count = MIN(fields->tuple_count, PRESENCE_STATE_TUPLES_MAX);
    size_t size = sizeof(*fields) + count * sizeof(*fields->tuples) +
                  presence_state_size(fields->note, NOTE) +
                  presence_state_size(fields->lang, ID) +
                  presence_state_rich(fields->rich).size + 1;
    for (size_t i = 0; i < count; i++) {
        const struct presence_state_tuple *t = &fields->tuples[i];
        size += presence_state_size(t->id, ID) + presence_state_size(t->contact, ID) +
                presence_state_size(t->note, NOTE) + presence_state_size(t->lang, ID) +
                presence_state_rich(t->rich).size + 1;
    }
    struct presence_state *s = mem_zeroed(1, size + presence_state_dialogs_size(fields));
    struct presence_state_tuple *tuples = (struct presence_state_tuple *)(s + 1);
    char *buffer = presence_state_copy_dialogs(s, fields, tuples + count);
    shared_ref_value_init(&s->ref, presence_state_release);
    s->activities = fields->activities;
    s->note = presence_state_copy(&buffer, fields->note, NOTE);
    s->lang = presence_state_copy(&buffer, fields->lang, ID);
    s->rich = presence_state_copy(&buffer, presence_state_rich(fields->rich), SIZE_MAX);
    s->tuples = tuples;
    s->tuple_count = count;
    for (size_t i = 0; i < count; i++) {
        struct presence_state_tuple *t = &tuples[i];
        *t = fields->tuples[i];
        t->id = presence_state_copy(&buffer, t->id, ID);
        t->contact = presence_state_copy(&buffer, t->contact, ID);
        t->note = presence_state_copy(&buffer, t->note, NOTE);
        t->lang = presence_state_copy(&buffer, t->lang, ID);
        t->rich = presence_state_copy(&buffer, presence_state_rich(t->rich), SIZE_MAX);
    }
    return s;
}

struct presence_state *presence_state_with_dialogs(const struct presence_state *s,
                                                   const struct presence_dialog *dialogs,
                                                   size_t count)
{
    /* Another thread may be changing the reference count, so it is not read. */
    const size_t start = offsetof(struct presence_state, activities);
    struct presence_state fields = {0};
    memcpy((char *)&fields + start, (const char *)s + start, sizeof(fields) - start);
    fields.dialogs = dialogs;
    fields.dialog_count = count;
    return presence_state_new(&fields);
}

struct presence_state *presence_state_ref(struct presence_state *s)
{
    shared_ref_ref(&s->ref);
    return s;
}

void presence_state_unref(struct presence_state *s)
{
    if (s)
        shared_ref_unref(&s->ref);
}

static bool presence_state_same_tuple(const struct presence_state_tuple *a,
                                      const struct presence_state_tuple *b)
{
    return a->is_open == b->is_open && a->activities == b->activities &&
           a->capabilities == b->capabilities && a->has_priority == b->has_priority &&
           (!a->has_priority || a->priority == b->priority) && span_equal(a->id, b->id) &&
           span_equal(a->contact, b->contact) && span_equal(a->note, b->note) &&
           span_equal(a->lang, b->lang) && span_equal(a->rich, b->rich);
}

static bool presence_state_same_dialogs(const struct presence_state *a,
                                        const struct presence_state *b)
{
    bool is_equal = a->dialog_count == b->dialog_count;
    for (size_t i = 0; is_equal && i < a->dialog_count; i++) {
        const struct presence_dialog *x = &a->dialogs[i], *y = &b->dialogs[i];
        is_equal = x->state == y->state && x->direction == y->direction;
        for (size_t k = 0; is_equal && k < PRESENCE_DIALOG_TEXTS; k++)
            is_equal = span_equal(x->texts[k], y->texts[k]);
    }
    return is_equal;
}

bool presence_state_equal(const struct presence_state *a, const struct presence_state *b)
{
    bool is_equal = a->activities == b->activities && a->tuple_count == b->tuple_count &&
                    span_equal(a->note, b->note) && span_equal(a->lang, b->lang) &&
                    span_equal(a->rich, b->rich);
    for (size_t i = 0; is_equal && i < a->tuple_count; i++)
        is_equal = presence_state_same_tuple(&a->tuples[i], &b->tuples[i]);
    return is_equal && presence_state_same_dialogs(a, b);
}

bool presence_state_is_open(const struct presence_state *s)
{
    for (size_t i = 0; i < s->tuple_count; i++)
        if (s->tuples[i].is_open)
            return true;
    return false;
}

static const struct {
    enum presence_state_activity activity;
    const char *name;
} presence_state_order[] = {
    {PRESENCE_STATE_DND, "dnd"},
    {PRESENCE_STATE_ON_THE_PHONE, "on-the-phone"},
    {PRESENCE_STATE_MEETING, "meeting"},
    {PRESENCE_STATE_BUSY, "busy"},
    {PRESENCE_STATE_EXTENDED_AWAY, "extended-away"},
    {PRESENCE_STATE_AWAY, "away"},
    {PRESENCE_STATE_IDLE, "idle"},
    {PRESENCE_STATE_CHAT, "chat"},
    {PRESENCE_STATE_AVAILABLE, "available"},
};

static size_t presence_state_rank(uint32_t activities)
{
    size_t i = 0;
    while (!((activities | PRESENCE_STATE_AVAILABLE) & presence_state_order[i].activity))
        i++;
    return i;
}

enum presence_state_activity presence_state_summary(uint32_t activities)
{
    return presence_state_order[presence_state_rank(activities)].activity;
}

const char *presence_state_name(const struct presence_state *s)
{
    return presence_state_is_open(s)
               ? presence_state_order[presence_state_rank(s->activities)].name
               : "offline";
}

/* ---- Wire format ------------------------------------------------------------------------ */

static ProtobufCBinaryData presence_state_bytes(struct span text)
{
    return (ProtobufCBinaryData){text.size, UNCONST(text.ptr)};
}

static struct span presence_state_span(ProtobufCBinaryData bytes)
{
    return span_of(bytes.data, bytes.len);
}

struct packed_dialogs {
    Live__Dialog messages[PRESENCE_DIALOG_MAX], *pointers[PRESENCE_DIALOG_MAX];
    ProtobufCBinaryData texts[PRESENCE_DIALOG_MAX][PRESENCE_DIALOG_TEXTS];
};

static void presence_state_pack_dialogs(const struct presence_state *s,
                                        struct packed_dialogs *room, Live__State *m)
{
    m->dialogs = room->pointers;
    m->n_dialogs = presence_state_dialog_count(s);
    for (size_t i = 0; i < m->n_dialogs; i++) {
        Live__Dialog *to = room->pointers[i] = &room->messages[i];
        live__dialog__init(to);
        to->state = s->dialogs[i].state;
        to->direction = s->dialogs[i].direction;
        to->texts = room->texts[i];
        for (; to->n_texts < PRESENCE_DIALOG_TEXTS; to->n_texts++)
            to->texts[to->n_texts] = presence_state_bytes(s->dialogs[i].texts[to->n_texts]);
    }
}

static size_t presence_state_unpack_dialogs(const Live__State *m,
                                            struct presence_dialog *ret_dialogs)
{
    size_t count = 0;
    for (size_t i = 0; i < m->n_dialogs && count < PRESENCE_DIALOG_MAX; i++) {
        const Live__Dialog *from = m->dialogs[i];
        if (from->state > PRESENCE_DIALOG_CONFIRMED ||
            from->direction > PRESENCE_DIALOG_RECIPIENT)
            continue;
        struct presence_dialog *to = &ret_dialogs[count++];
        *to = (struct presence_dialog){.state = from->state, .direction = from->direction};
        for (size_t k = 0; k < from->n_texts && k < PRESENCE_DIALOG_TEXTS; k++)
            to->texts[k] = presence_state_span(from->texts[k]);
    }
    return count;
}

void presence_state_pack(const struct presence_state *s, struct strbuf *out)
{
    struct packed_dialogs dialogs;
    Live__Tuple tuples[PRESENCE_STATE_TUPLES_MAX], *pointers[PRESENCE_STATE_TUPLES_MAX];
    Live__State m = LIVE__STATE__INIT;
    m.activities = s->activities;
    m.note = presence_state_bytes(s->note);
    m.lang = presence_state_bytes(s->lang);
    m.rich = presence_state_bytes(s->rich);
    m.tuples = pointers;
    presence_state_pack_dialogs(s, &dialogs, &m);
    for (; m.n_tuples < s->tuple_count && m.n_tuples < PRESENCE_STATE_TUPLES_MAX;
         m.n_tuples++) {
        const struct presence_state_tuple *from = &s->tuples[m.n_tuples];
        Live__Tuple *to = pointers[m.n_tuples] = &tuples[m.n_tuples];
        live__tuple__init(to);
        to->id = presence_state_bytes(from->id);
        to->contact = presence_state_bytes(from->contact);
        to->note = presence_state_bytes(from->note);
        to->lang = presence_state_bytes(from->lang);
        to->rich = presence_state_bytes(from->rich);
        to->activities = from->activities;
        to->capabilities = from->capabilities;
        to->priority = from->priority;
        to->has_priority = from->has_priority;
        to->is_open = from->is_open;
        to->stamp_us = from->stamp_us;
    }
    char *buffer = strbuf_reserve(out, live__state__get_packed_size(&m));
    out->size += live__state__pack(&m, (uint8_t *)buffer);
    out->data[out->size] = '\0';
}

struct presence_state *presence_state_unpack(struct span bytes)
{
    struct presence_state_tuple tuples[PRESENCE_STATE_TUPLES_MAX];
    struct presence_dialog dialogs[PRESENCE_DIALOG_MAX];
    Live__State *m = live__state__unpack(NULL, bytes.size, (const uint8_t *)bytes.ptr);
    if (!m)
        return NULL;
    struct presence_state fields = {.activities = m->activities,
                                    .note = presence_state_span(m->note),
                                    .lang = presence_state_span(m->lang),
                                    .rich = presence_state_span(m->rich),
                                    .tuples = tuples};
    for (size_t i = 0; i < m->n_tuples && i < PRESENCE_STATE_TUPLES_MAX; i++) {
        const Live__Tuple *from = m->tuples[i];
        tuples[fields.tuple_count++] =
            (struct presence_state_tuple){.id = presence_state_span(from->id),
                                          .contact = presence_state_span(from->contact),
                                          .note = presence_state_span(from->note),
                                          .lang = presence_state_span(from->lang),
                                          .rich = presence_state_span(from->rich),
                                          .activities = from->activities,
                                          .capabilities = from->capabilities,
                                          .priority = from->priority,
                                          .has_priority = from->has_priority,
                                          .is_open = from->is_open,
                                          .stamp_us = from->stamp_us};
    }
    fields.dialogs = dialogs;
    fields.dialog_count = presence_state_unpack_dialogs(m, dialogs);
    struct presence_state *s = presence_state_new(&fields);
    live__state__free_unpacked(m, NULL);
    return s;
}
