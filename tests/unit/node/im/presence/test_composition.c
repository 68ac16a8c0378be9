/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "node/im/presence/composition.h"

enum {
    CLIENT = COMPOSITION_CLIENT,
    PHONE = COMPOSITION_PHONE,
    CALENDAR = COMPOSITION_CALENDAR,
    SESSION = COMPOSITION_SESSION,
    OVERRIDE = COMPOSITION_OVERRIDE,
    REGISTRATION = COMPOSITION_REGISTRATION,
    AWAY = PRESENCE_STATE_AWAY,
    XA = PRESENCE_STATE_EXTENDED_AWAY,
    BUSY = PRESENCE_STATE_BUSY,
    CALL = PRESENCE_STATE_ON_THE_PHONE,
    DND = PRESENCE_STATE_DND,
    OPEN = true,
    CLOSED = false,
};

struct source {
    unsigned origin;
    const char *id;
    bool is_open;
    uint32_t activities;
    const char *note;
};

static const struct row {
    const char *name;
    struct source sources[4];
    /* expected: summary, note, tuple count, summary of the publications, flags */
    const char *wanted;
    bool is_always_shown;
} rows[] = {
    {"nothing", {{0}}, "offline '' 0 -", false},
    {"registrations sign the user in, with one tuple",
     {{REGISTRATION, "d", OPEN, 0, NULL}, {REGISTRATION, "d", OPEN, 0, NULL}},
     "available '' 1 available in",
     false},
    {"a registration does not end away",
     {{REGISTRATION, "d", OPEN, 0, NULL}, {SESSION, "r", OPEN, AWAY, NULL}},
     "away '' 1 - in",
     false},
    {"a session", {{SESSION, "r", OPEN, AWAY, "lunch"}}, "away 'lunch' 1 - in", false},
    {"the most reachable client counts",
     {{SESSION, "a", OPEN, 0, "here"}, {SESSION, "b", OPEN, XA, "gone"}},
     "available 'here' 2 - in",
     false},
    {"DND from any client counts",
     {{SESSION, "a", OPEN, DND, NULL}, {SESSION, "b", OPEN, 0, "here"}},
     "dnd '' 2 - in dnd",
     false},
    {"a client's publication signs the user in",
     {{CLIENT, "t", OPEN, BUSY, "writing"}},
     "busy 'writing' 1 busy in",
     false},
    {"an override wins over a call and a client's DND",
     {{OVERRIDE, "o", OPEN, AWAY, "out"},
      {PHONE, "p", OPEN, BUSY, NULL},
      {SESSION, "r", OPEN, DND, NULL}},
     "away 'out' 3 away in",
     false},
    {"out of office makes an available user away",
     {{CALENDAR, "c", OPEN, AWAY, "out"}, {SESSION, "r", OPEN, 0, "here"}},
     "away 'out' 2 away in",
     false},
    {"out of office does not sign the user in",
     {{CALENDAR, "c", OPEN, AWAY, "out"}},
     "offline '' 0 -",
     false},
    {"an override does not sign the user in",
     {{OVERRIDE, "o", OPEN, DND, NULL}},
     "offline '' 0 -",
     true},
    {"a closed client is offline, with its note",
     {{CLIENT, "t", CLOSED, BUSY, "bye"}},
     "offline 'bye' 0 -",
     false},
    {"a phone's closed and busy is a call",
     {{PHONE, "p", CLOSED, BUSY, NULL}, {SESSION, "r", OPEN, 0, "here"}},
     "on-the-phone '' 2 on-the-phone in",
     false},
    {"an idle phone does not end away",
     {{PHONE, "p", OPEN, 0, NULL}, {SESSION, "r", OPEN, AWAY, NULL}},
     "away '' 2 - in",
     false},
    {"an unregistered phone is dropped",
     {{PHONE, "p", CLOSED, 0, NULL}, {SESSION, "r", OPEN, 0, NULL}},
     "available '' 1 - in",
     false},
    {"ringing leaves the summary",
     {{PHONE, "p", OPEN, PRESENCE_STATE_ALERTING, NULL}, {SESSION, "r", OPEN, 0, NULL}},
     "available '' 2 - in",
     false},
    {"a phone is hidden while signed out",
     {{PHONE, "p", OPEN, CALL, NULL}},
     "offline '' 0 -",
     false},
    {"a setting shows a phone while signed out",
     {{PHONE, "p", OPEN, CALL, NULL}},
     "on-the-phone '' 1 on-the-phone",
     true},
    {"tuples with the same id do not hide each other",
     {{PHONE, "p", OPEN, CALL, "old"},
      {PHONE, "p", OPEN, 0, NULL},
      {SESSION, "r", OPEN, 0, NULL}},
     "on-the-phone 'old' 3 on-the-phone in",
     false},
    {"a resource does not replace a published tuple",
     {{CLIENT, "x", OPEN, BUSY, NULL}, {SESSION, "x", OPEN, 0, NULL}},
     "busy '' 2 busy in",
     false},
    {"a phone's DND is not the client's",
     {{PHONE, "p", OPEN, DND, NULL}, {SESSION, "r", OPEN, 0, NULL}},
     "dnd '' 2 dnd in",
     false},
    {"a phone's available clears an earlier DND",
     {{PHONE, "p", OPEN, DND, NULL},
      {PHONE, "q", OPEN, PRESENCE_STATE_AVAILABLE, NULL},
      {SESSION, "r", OPEN, 0, NULL}},
     "available '' 3 - in",
     false},
    {"a call outranks a meeting",
     {{CALENDAR, "c", OPEN, PRESENCE_STATE_MEETING, NULL},
      {PHONE, "p", OPEN, CALL, NULL},
      {SESSION, "r", OPEN, DND, NULL}},
     "dnd '' 3 on-the-phone in dnd",
     false},
};

static void composes_as_the_table_says(void **state)
{
    (void)state;
    for (const struct row *row = rows; row < rows + COUNT_OF(rows); row++) {
        struct presence_state_tuple tuples[4];
        struct presence_state states[4];
        struct composition_input inputs[4];
        CLEANUP(strbuf_done) struct strbuf seen = {0};
        size_t n = 0;
        for (const struct source *s = row->sources; n < 4 && s->id; s++, n++) {
            tuples[n] = (struct presence_state_tuple){
                .id = span_text(s->id), .is_open = s->is_open, .note = span_text(s->note)};
            states[n] = (struct presence_state){
                .activities = s->activities, .tuples = &tuples[n], .tuple_count = 1};
            inputs[n] = (struct composition_input){.origin = s->origin, .state = &states[n]};
        }
        const struct composition c = composition_merge(inputs, n, row->is_always_shown);
        strbuf_printf(&seen, "%s '%s' %zu %s%s%s", presence_state_name(c.state),
                      c.state->note.ptr, c.state->tuple_count,
                      c.published ? presence_state_name(c.published) : "-",
                      c.is_signed_in ? " in" : "", c.is_client_dnd ? " dnd" : "");
        if (strcmp(seen.data, row->wanted) != 0)
            fail_msg("%s: %s", row->name, seen.data);
        presence_state_unref(c.state);
        presence_state_unref(c.published);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(composes_as_the_table_says)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
