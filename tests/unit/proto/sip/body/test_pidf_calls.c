/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/sip/body/pidf_calls.h"
#include "proto/sip/body/pidf_render.h"

static void dialogs_read_back_with_their_lines(void **state)
{
    const struct presence_dialog dialogs[] = {
        {.id = SPAN("x"), .line = SPAN("1001"), .state = PRESENCE_DIALOG_CONFIRMED},
        {.id = SPAN("y"),
         .line = SPAN("#2"),
         .call_id = SPAN("c"),
         .remote_identity = SPAN("sip:b@c"),
         .remote_display = SPAN("<B>"),
         .state = PRESENCE_DIALOG_EARLY,
         .direction = PRESENCE_DIALOG_RECIPIENT},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct pidf_document document;
    (void)state;
    pidf_render_document(&text, SPAN("sip:a@b"), NULL, PIDF_RENDER_CISCO);
    pidf_calls_add(&text, dialogs, COUNT_OF(dialogs));
    assert_int_equal(pidf_calls_parse(NULL, strbuf_span(&text), &arena, &document), 0);
    assert_true(presence_state_equal(
        &(struct presence_state){.dialogs = dialogs, .dialog_count = COUNT_OF(dialogs)},
        &(struct presence_state){.dialogs = document.fields.dialogs,
                                 .dialog_count = document.fields.dialog_count}));
}

static void notes_of_asterisk_are_states(void **state)
{
#define LINE(note, activity)                                                                   \
    "<presence xmlns='" PIDF_NS "'><note>" note                                                \
    "</note><tuple id='1'><status><basic>open</basic></status></tuple>"                        \
    "<person xmlns='" PIDF_NS_DATA_MODEL "'><activities xmlns='" PIDF_NS_RPID "'>" activity    \
    "</activities></person></presence>"
    static const struct {
        const char *text, *note;
        uint32_t activities;
    } rows[] = {
        {LINE("Ringing", "<on-the-phone/>"), "", PRESENCE_STATE_ALERTING},
        {LINE("Ready", ""), "", 0},
        {LINE("With sales", "<on-the-phone/>"), "With sales", PRESENCE_STATE_ON_THE_PHONE},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    struct pidf_document document;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        assert_int_equal(pidf_calls_parse(NULL, span_text(rows[i].text), &arena, &document), 0);
        assert_int_equal(document.fields.activities, rows[i].activities);
        assert_true(span_is(document.fields.note, rows[i].note));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(notes_of_asterisk_are_states),
        cmocka_unit_test(dialogs_read_back_with_their_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
