/* SPDX-License-Identifier: Apache-2.0 */
/* CONTAINER_OF: members at any offset, const, NULL, and a single evaluation. */
#include "tests/support/unit.h"

#include "base/util/container_of.h"

struct inner {
    char tag;
    double value;
};

struct outer {
    int head;
    struct inner middle;
    struct inner items[2];
};

static void finds_the_struct_from_any_member(void **state)
{
    struct outer o = {0};

    (void)state;
    assert_ptr_equal(CONTAINER_OF(&o.head, struct outer, head), &o);
    assert_ptr_equal(CONTAINER_OF(&o.middle, struct outer, middle), &o);
    assert_ptr_equal(CONTAINER_OF(&o.middle.value, struct outer, middle.value), &o);
    assert_ptr_equal(CONTAINER_OF(&o.items[1], struct outer, items[1]), &o);
}

static void keeps_const(void **state)
{
    struct outer o = {0};
    const struct inner *fixed = &o.middle;

    (void)state;
    assert_true(__builtin_types_compatible_p(typeof(CONTAINER_OF(fixed, struct outer, middle)),
                                             const struct outer *));
    assert_true(__builtin_types_compatible_p(
        typeof(CONTAINER_OF(&o.middle, struct outer, middle)), struct outer *));
    assert_ptr_equal(CONTAINER_OF(fixed, struct outer, middle), &o);
}

static struct inner *counted(struct inner *member, int *count)
{
    ++*count;
    return member;
}

static void evaluates_once_and_passes_null(void **state)
{
    struct outer o = {0};
    int count = 0;

    (void)state;
    assert_ptr_equal(CONTAINER_OF(counted(&o.middle, &count), struct outer, middle), &o);
    assert_ptr_equal(CONTAINER_OF_OR_NULL(counted(&o.middle, &count), struct outer, middle),
                     &o);
    assert_null(CONTAINER_OF_OR_NULL(counted(NULL, &count), struct outer, middle));
    assert_int_equal(count, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_the_struct_from_any_member),
        cmocka_unit_test(keeps_const),
        cmocka_unit_test(evaluates_once_and_passes_null),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
