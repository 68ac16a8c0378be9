/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/presence/stanza_payload.h"

#define RPID(name)                                                                             \
    "<activities xmlns='urn:ietf:params:xml:ns:pidf:rpid'><" name "/></activities>"

static void presence_maps_both_ways(void **state)
{
    (void)state;
    static const struct {
        uint32_t activities;
        const char *note, *payload;
        uint32_t read;
    } rows[] = {
        {0, NULL, "", 0},
        {PRESENCE_STATE_IDLE, NULL, "<show>away</show>", PRESENCE_STATE_AWAY},
        {PRESENCE_STATE_EXTENDED_AWAY, "a<b", "<show>xa</show><status>a&lt;b</status>",
         PRESENCE_STATE_EXTENDED_AWAY},
        {PRESENCE_STATE_BUSY, NULL, "<show>dnd</show>", PRESENCE_STATE_DND},
        {PRESENCE_STATE_ON_THE_PHONE | PRESENCE_STATE_AWAY, NULL,
         "<show>dnd</show><status>On the phone</status>" RPID("on-the-phone"),
         PRESENCE_STATE_ON_THE_PHONE},
        {PRESENCE_STATE_MEETING, "Budget",
         "<show>dnd</show><status>Budget</status>" RPID("meeting"), PRESENCE_STATE_MEETING},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        CLEANUP(arena_done) struct arena arena = {0};
        struct presence_state_tuple tuple = {0};
        stanza_payload_write_presence(&(struct presence_state){.activities = rows[i].activities,
                                                               .note = span_text(rows[i].note)},
                                      &out);
        assert_string_equal(strbuf_span(&out).ptr, rows[i].payload);
        stanza_payload_read_presence(strbuf_span(&out), SPAN("en"), &arena, &tuple);
        assert_int_equal(tuple.activities, rows[i].read);
        assert_true(!rows[i].note || span_is(tuple.note, rows[i].note));
    }
}

static void a_message_keeps_markup_as_text(void **state)
{
    (void)state;
    CLEANUP(strbuf_done) struct strbuf out = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    struct stanza_payload_message m = {.text = SPAN("</body><x/>\r\n\x01"),
                                       .subject = SPAN("&"),
                                       .thread = SPAN("t"),
                                       .typing = STANZA_PAYLOAD_TYPING_ACTIVE};
    stanza_payload_write_message(&m, &out);
    stanza_payload_read_message(strbuf_span(&out), &arena, &m);
    assert_true(span_is(m.text, "</body><x/>\r\n\xEF\xBF\xBD"));
    assert_true(span_is(m.subject, "&") && span_is(m.thread, "t"));
    assert_int_equal(m.typing, STANZA_PAYLOAD_TYPING_ACTIVE);
    stanza_payload_read_message(SPAN("<body xml:lang='de'>Hallo</body>"), &arena, &m);
    assert_true(span_is(m.lang, "de"));
    stanza_payload_read_message(SPAN("<body>unfinished"), &arena, &m);
    assert_int_equal(m.text.size, 0);
}

#define CALL  "<show>dnd</show><status>On the phone</status>" RPID("on-the-phone")
#define OTHER "<priority>5</priority><c xmlns='a:b'/>"

static void a_call_replaces_only_show_and_status(void **state)
{
    (void)state;
    static const struct {
        const char *name, *own, *state, *composed; /* NULL: unchanged */
    } rows[] = {
        {"no payload", "", CALL "<priority>-1</priority>", CALL},
        {"away, in two languages",
         "<show>away</show><status>a</status><status xml:lang='de'>b</status>" OTHER, CALL,
         CALL OTHER},
        {"a phone's DND keeps the status", "<status>a</status>", "<show>dnd</show>",
         "<show>dnd</show><status>a</status>"},
        {"own DND", "<show>dnd</show>", CALL, "<status>On the phone</status><show>dnd</show>"},
        {"own DND with a status", "<show>dnd</show><status>a</status>", CALL, NULL},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        const bool is_changed = stanza_payload_compose(span_text(rows[i].own),
                                                       span_text(rows[i].state), false, &out);
        if (is_changed != (rows[i].composed != NULL) ||
            !span_is(strbuf_span(&out), is_changed ? rows[i].composed : ""))
            fail_msg("%s: %s", rows[i].name, strbuf_span(&out).ptr);
    }
}

static void a_repeated_call_is_not_the_clients_own_state(void **state)
{
    (void)state;
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct span former = SPAN("<show>xa</show><priority>1</priority>");
    assert_false(stanza_payload_decompose(SPAN("<show>dnd</show>"), SPAN(CALL), former, &out));
    assert_false(stanza_payload_decompose(SPAN("<show>dnd</show>"), SPAN("<show>dnd</show>"),
                                          former, &out));
    assert_true(stanza_payload_decompose(SPAN(CALL OTHER), SPAN(CALL), former, &out));
    assert_string_equal(out.data, "<show>xa</show>" OTHER);
    assert_string_equal(stanza_payload_show(strbuf_span(&out)), "xa");
    assert_string_equal(stanza_payload_show(SPAN("")), "available");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(presence_maps_both_ways),
        cmocka_unit_test(a_call_replaces_only_show_and_status),
        cmocka_unit_test(a_repeated_call_is_not_the_clients_own_state),
        cmocka_unit_test(a_message_keeps_markup_as_text)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
