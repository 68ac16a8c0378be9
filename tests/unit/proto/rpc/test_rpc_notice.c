/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "proto/rpc/rpc_notice.h"

static void a_notice_has_a_warning_and_a_remark(void **state)
{
    (void)state;
    static const struct {
        const char *name, *warning, *remark, *text;
    } rows[] = {
        {"neither", "", "", ""},
        {"remark", "", "a remark", "a remark"},
        {"warning", "take care", "", "warning: take care"},
        {"both", "take care", "a remark", "warning: take care\na remark"},
        {"the prefix inside a remark", "", "no warning: here", "no warning: here"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        const struct rpc_notice given = {span_text(rows[i].warning), span_text(rows[i].remark)};
        char *text = rpc_notice_format(given, &arena);
        void *reply = rpc_message_new(&arena, kinds_ldap_directory.type);
        *(char **)object_value_at(reply, "notice") = text;
        const struct rpc_notice read = rpc_notice_of(reply);
        if (strcmp(text, rows[i].text) != 0 || !span_is(read.warning, rows[i].warning) ||
            !span_is(read.remark, rows[i].remark))
            fail_msg("%s: %s", rows[i].name, text);
    }
}

static void a_reply_without_the_field_has_neither(void **state)
{
    (void)state;
    CLEANUP(arena_done) struct arena arena = {0};
    const struct rpc_notice read =
        rpc_notice_of(rpc_message_new(&arena, kinds_ldap_directory.list));
    assert_int_equal(read.warning.size + read.remark.size, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_notice_has_a_warning_and_a_remark),
        cmocka_unit_test(a_reply_without_the_field_has_neither),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
