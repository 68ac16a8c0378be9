/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/sip/body/iscomposing.h"

static int parse(struct span body)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const char *error = NULL;
    const int rc = iscomposing_parse(NULL, body, &arena, &error);
    assert_true(rc >= 0 || error);
    return rc;
}

static void reads_the_state(void **state)
{
    (void)state;
    for (int is_active = 0; is_active < 2; is_active++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        iscomposing_render(&out, is_active);
        assert_int_equal(parse(strbuf_span(&out)), is_active);
    }
    assert_int_equal(parse(SPAN("<c:isComposing xmlns:c='" ISCOMPOSING_NS "'><c:state> active "
                                "</c:state></c:isComposing>")),
                     1);
    assert_int_equal(parse(SPAN("<isComposing xmlns='" ISCOMPOSING_NS "'/>")), ERR_PROTOCOL);
    assert_int_equal(parse(SPAN("<isComposing><state>active</state></isComposing>")),
                     ERR_PROTOCOL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(reads_the_state)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
