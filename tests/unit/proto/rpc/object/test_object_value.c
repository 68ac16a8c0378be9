/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

static void text_in_and_out(void **state)
{
    (void)state;
    static const struct {
        const char *field, *text, *read; /* NULL: refused */
    } rows[] = {
        {"title", "Head of <R&D>", "Head of <R&D>"},
        {"title", "\xff", NULL},
        {"disabled", "T", "true"},
        {"disabled", "Off", "false"},
        {"disabled", "", NULL},
        {"version", "18446744073709551615", "18446744073709551615"},
        {"version", "18446744073709551616", NULL},
        {"version", "-1", NULL},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        void *user = rpc_message_new(&arena, kinds_directory_user.type);
        struct object_error error;
        assert_int_equal(
            object_value_parse(user, rows[i].field, span_text(rows[i].text), &arena, &error),
            rows[i].read != NULL);
        if (rows[i].read)
            assert_string_equal(object_value_text(user, rows[i].field, 0, &arena),
                                rows[i].read);
        else
            assert_non_null(strstr(error.text, rows[i].field));
    }
}

static void appending_leaves_a_clone_alone(void **state)
{
    (void)state;
    CLEANUP(arena_done) struct arena arena = {0};
    struct object_error error;
    void *user = rpc_message_new(&arena, kinds_directory_app_user.type);
    assert_true(object_value_parse(user, "roles", SPAN("a"), &arena, &error));
    void *clone = object_value_clone(user, &arena);
    assert_true(object_value_equal(user, clone, "roles"));
    assert_true(object_value_parse(user, "roles", SPAN("b"), &arena, &error));
    assert_false(object_value_equal(user, clone, "roles"));
    assert_int_equal(object_value_count(clone, "roles"), 1);
    object_value_clear(user, "roles");
    assert_true(object_value_is_empty(user, "roles"));
}

static void an_error_is_valid_text(void **state)
{
    (void)state;
    struct object_error error;
    assert_false(
        object_value_fail(&error, RPC_STATUS_NOT_FOUND, NULL, "%.3s", "\xc3\xbc\xc3\xbc"));
    assert_true(utf8_is_valid(span_text(error.text)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_in_and_out),
        cmocka_unit_test(appending_leaves_a_clone_alone),
        cmocka_unit_test(an_error_is_valid_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
