/* SPDX-License-Identifier: Apache-2.0 */
/* channel_binding.h: names and limits. */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "proto/auth/channel_binding.h"

static void types_are_found_when_there(void **state)
{
    (void)state;
    struct channel_binding_set set = {0};
    char bytes[CHANNEL_BINDING_SIZE_MAX + 1] = {0};
    assert_true(channel_binding_is_empty(&set));
    assert_int_equal(channel_binding_find(&set, SPAN("tls-exporter")), CHANNEL_BINDING_NONE);
    assert_int_equal(channel_binding_put(&set, CHANNEL_BINDING_TLS_EXPORTER, SPAN("")),
                     ERR_INVALID);
    assert_int_equal(
        channel_binding_put(&set, CHANNEL_BINDING_TLS_EXPORTER, span_of(bytes, sizeof(bytes))),
        ERR_INVALID);
    assert_true(channel_binding_is_empty(&set));
    assert_int_equal(channel_binding_put(&set, CHANNEL_BINDING_TLS_EXPORTER,
                                         span_of(bytes, CHANNEL_BINDING_SIZE_MAX)),
                     0);
    assert_false(channel_binding_is_empty(&set));
    assert_int_equal(channel_binding_find(&set, SPAN("tls-exporter")),
                     CHANNEL_BINDING_TLS_EXPORTER);
    assert_int_equal(channel_binding_find(&set, SPAN("tls-server-end-point")),
                     CHANNEL_BINDING_NONE);
    assert_int_equal(channel_binding_find(&set, SPAN("tls-unique")), CHANNEL_BINDING_NONE);
    assert_int_equal(channel_binding_find(&set, SPAN("")), CHANNEL_BINDING_NONE);
    assert_string_equal(channel_binding_name(CHANNEL_BINDING_TLS_SERVER_END_POINT),
                        "tls-server-end-point");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(types_are_found_when_there)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
