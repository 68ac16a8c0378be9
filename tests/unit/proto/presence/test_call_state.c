/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "proto/presence/call_state.h"

static void documents_change_dialogs_by_id(void **state)
{
    const struct presence_dialog x = {.id = SPAN("x"),
                                      .call_id = SPAN("c"),
                                      .remote_tag = SPAN("r"),
                                      .state = PRESENCE_DIALOG_CONFIRMED};
    const struct presence_dialog end_x = {.id = SPAN("x")}, end_y = {.id = SPAN("y")};
    const struct presence_dialog reused = {.id = SPAN("x"), .state = PRESENCE_DIALOG_CONFIRMED};
    const struct {
        const char *name;
        const struct presence_dialog *dialog;
        bool is_partial, is_in_call;
    } steps[] = {
        {"a call", &x, false, true},
        {"a partial document ends another", &end_y, true, true},
        {"the end", &end_x, false, false},
        {"a late document of the same call", &x, false, false},
        {"a new call with the same id", &reused, false, true},
        {"a full document without it", &end_y, false, false},
    };
    struct presence_state *now = NULL;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        struct presence_state *update = call_state_new(steps[i].dialog, 1), *former = now;
        now = call_state_apply(former, update, steps[i].is_partial);
        if ((now->activities == PRESENCE_STATE_ON_THE_PHONE) != steps[i].is_in_call)
            fail_msg("%s", steps[i].name);
        presence_state_unref(former);
        presence_state_unref(update);
    }
    presence_state_unref(now);
}

static void an_ended_dialog_is_shown_until_the_next_begins(void **state)
{
    const struct presence_dialog x = {.id = SPAN("x"),
                                      .remote_identity = SPAN("sip:b@c"),
                                      .state = PRESENCE_DIALOG_CONFIRMED};
    const struct presence_dialog y = {.id = SPAN("y"), .state = PRESENCE_DIALOG_EARLY};
    struct presence_state *call = call_state_new(&x, 1), *ringing = call_state_new(&y, 1);
    struct presence_state *idle = call_state_without(call, call);
    struct presence_state *ended = call_state_with_ended(call, idle);
    struct presence_state *later = call_state_with_ended(ended, idle);
    struct presence_state *next = call_state_with_ended(later, ringing);
    struct presence_state *all[] = {call, ringing, idle, ended, later, next};
    (void)state;
    assert_null(call_state_without(call, ringing));
    assert_int_equal(later->dialog_count, 1);
    assert_int_equal(later->dialogs->state, PRESENCE_DIALOG_TERMINATED);
    assert_int_equal(later->dialogs->remote_identity.size, 0);
    assert_true(presence_state_equal(next, ringing));
    for (size_t i = 0; i < COUNT_OF(all); i++)
        presence_state_unref(all[i]);
}

static void another_phone_may_use_the_same_id(void **state)
{
    const struct presence_dialog x = {
        .id = SPAN("1"), .call_id = SPAN("a"), .state = PRESENCE_DIALOG_CONFIRMED};
    const struct presence_dialog other_end = {.id = SPAN("1"), .call_id = SPAN("b")};
    struct presence_state *call = call_state_new(&x, 1), *end = call_state_new(&other_end, 1);
    (void)state;
    assert_null(call_state_without(call, end));
    presence_state_unref(call);
    presence_state_unref(end);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(documents_change_dialogs_by_id),
        cmocka_unit_test(an_ended_dialog_is_shown_until_the_next_begins),
        cmocka_unit_test(another_phone_may_use_the_same_id),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
