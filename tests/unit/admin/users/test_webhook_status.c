/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "admin/users/webhook_status.h"

struct outcomes {
    uint64_t success_us, refusal_us;
    const char *refusal;
};

static Admin__WebhookStatus message_of_outcomes(struct outcomes outcomes)
{
    Admin__WebhookStatus status = ADMIN__WEBHOOK_STATUS__INIT;

    status.success_us = outcomes.success_us;
    status.refusal_us = outcomes.refusal_us;
    status.refusal = UNCONST(outcomes.refusal);
    return status;
}

static void only_a_change_is_written_soon(void **state)
{
    enum { SOON = WEBHOOK_STATUS_CHANGE_MS, LATER = WEBHOOK_STATUS_TIME_MS };
    static const struct {
        const char *name;
        struct outcomes stored, own, merged;
        uint64_t interval_ms;
    } rows[] = {
        {"first success", {0, 0, ""}, {1, 0, ""}, {1, 0, ""}, SOON},
        {"another success", {1, 0, ""}, {2, 0, ""}, {2, 0, ""}, LATER},
        {"first refusal", {1, 0, ""}, {0, 2, "a"}, {1, 2, "a"}, SOON},
        {"the same refusal", {1, 2, "a"}, {0, 3, "a"}, {1, 3, "a"}, LATER},
        {"another reason", {1, 2, "a"}, {0, 3, "b"}, {1, 3, "b"}, SOON},
        {"recovery", {1, 2, "a"}, {3, 0, ""}, {3, 2, "a"}, SOON},
        {"another node has newer ones", {3, 4, "b"}, {1, 2, "a"}, {3, 4, "b"}, 0},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Admin__WebhookStatus status = message_of_outcomes(rows[i].stored);
        const Admin__WebhookStatus own = message_of_outcomes(rows[i].own);
        if (webhook_status_merge(&status, &own) != rows[i].interval_ms ||
            status.success_us != rows[i].merged.success_us ||
            status.refusal_us != rows[i].merged.refusal_us ||
            strcmp(status.refusal, rows[i].merged.refusal) != 0)
            fail_msg("%s", rows[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_change_is_written_soon)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
