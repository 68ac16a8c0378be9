/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/fnv.h"

static void hashes_have_the_published_values(void **state)
{
    (void)state;
    assert_int_equal(fnv_64_add(FNV_64_START, SPAN("")), 0xcbf29ce484222325);
    assert_int_equal(fnv_64_add(FNV_64_START, SPAN("foobar")), 0x85944171f73967e8);
    assert_int_equal(fnv_32_add(FNV_32_START, SPAN("")), 0x811c9dc5);
    assert_int_equal(fnv_32_add(FNV_32_START, SPAN("foobar")), 0xbf9cf968);
}

static void a_hash_continues(void **state)
{
    (void)state;
    assert_int_equal(fnv_64_add(fnv_64_add(FNV_64_START, SPAN("\xff")), SPAN("\0")),
                     fnv_64_add(FNV_64_START, SPAN("\xff\0")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hashes_have_the_published_values),
        cmocka_unit_test(a_hash_continues),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
