/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/presence/call_state.h"
#include "proto/sip/body/dialog_info.h"

#define INFO(content) "<dialog-info xmlns='" DIALOG_INFO_NS "'>" content "</dialog-info>"
#define DIALOG(direction, state)                                                               \
    "<dialog id='d' direction='" direction "'><state>" state "</state></dialog>"

static void dialogs_become_activities(void **state)
{
    static const struct {
        const char *name, *text;
        int rc;
        uint32_t activities;
    } rows[] = {
        {"no dialog", INFO(""), 0, 0},
        {"ended", INFO(DIALOG("initiator", "terminated")), 0, 0},
        {"ringing", INFO(DIALOG("recipient", "early")), 0, PRESENCE_STATE_ALERTING},
        {"dialling", INFO(DIALOG("initiator", "trying")), 0, PRESENCE_STATE_ON_THE_PHONE},
        {"call waiting", INFO(DIALOG("recipient", "confirmed") DIALOG("recipient", "early")), 0,
         PRESENCE_STATE_ON_THE_PHONE | PRESENCE_STATE_ALERTING},
        {"capitals", INFO(DIALOG("recipient", "Confirmed")), 0, PRESENCE_STATE_ON_THE_PHONE},
        {"no id", INFO("<dialog><state>early</state></dialog>"), ERR_PROTOCOL, 0},
        {"no state", INFO("<dialog id='d'/>"), ERR_PROTOCOL, 0},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct dialog_info info;
        if (dialog_info_parse(NULL, span_text(rows[i].text), SPAN_NONE, &arena, &info) !=
                rows[i].rc ||
            call_state_activities(info.dialogs, info.count) != rows[i].activities)
            fail_msg("%s", rows[i].name);
    }
}

static void rendered_state_reads_back(void **state)
{
    static const uint32_t rows[] = {0, PRESENCE_STATE_ALERTING, PRESENCE_STATE_ON_THE_PHONE};
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf text = {0};
        struct dialog_info info;
        struct presence_dialog dialogs[2];
        const struct dialog_info_view view = {
            .dialogs = dialogs, .count = call_state_of_activities(rows[i], dialogs)};
        dialog_info_render(&text, SPAN("sip:a@b"), 7, &view);
        assert_int_equal(dialog_info_parse(NULL, strbuf_span(&text), SPAN_NONE, &arena, &info),
                         0);
        assert_int_equal(call_state_activities(info.dialogs, info.count), rows[i]);
        assert_non_null(strstr(text.data, "version=\"7\""));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dialogs_become_activities),
        cmocka_unit_test(rendered_state_reads_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
