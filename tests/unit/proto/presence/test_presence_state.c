/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/presence/presence_state.h"

static void survives_packing(void **state)
{
    (void)state;
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    const struct presence_state_tuple tuple = {.id = SPAN("t1"),
                                               .contact = SPAN("sip:a@example.com"),
                                               .note = SPAN("회의 중"),
                                               .lang = SPAN("ko"),
                                               .activities = PRESENCE_STATE_MEETING,
                                               .capabilities = PRESENCE_STATE_AUDIO,
                                               .priority = 800,
                                               .has_priority = true,
                                               .is_open = true,
                                               .stamp_us = 7};
    const struct presence_state fields = {.activities =
                                              PRESENCE_STATE_MEETING | PRESENCE_STATE_AWAY,
                                          .note = SPAN("n"),
                                          .tuples = &tuple,
                                          .tuple_count = 1};
    presence_state_pack(&fields, &bytes);
    struct presence_state *copy = presence_state_unpack(strbuf_span(&bytes));
    assert_true(presence_state_equal(copy, &fields));
    assert_false(presence_state_equal(copy, &(struct presence_state){0}));
    assert_int_equal(copy->tuples[0].stamp_us, 7);
    assert_string_equal(presence_state_name(copy), "meeting");
    presence_state_unref(copy);
    assert_null(presence_state_unpack(SPAN("\xff")));
}

static void cuts_text_between_characters_and_drops_extra_tuples(void **state)
{
    (void)state;
    CLEANUP(strbuf_done) struct strbuf note = {0};
    const struct presence_state_tuple tuples[PRESENCE_STATE_TUPLES_MAX + 1] = {0};
    while (note.size <= PRESENCE_STATE_NOTE_MAX)
        strbuf_add_text(&note, "가");
    struct presence_state *s = presence_state_new(
        &(struct presence_state){.note = strbuf_span(&note),
                                 .tuples = tuples,
                                 .tuple_count = PRESENCE_STATE_TUPLES_MAX + 1});
    assert_int_equal(strlen(s->note.ptr), PRESENCE_STATE_NOTE_MAX / 3 * 3);
    assert_int_equal(s->tuple_count, PRESENCE_STATE_TUPLES_MAX);
    assert_string_equal(presence_state_name(s), "offline");
    presence_state_unref(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(survives_packing),
        cmocka_unit_test(cuts_text_between_characters_and_drops_extra_tuples)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
