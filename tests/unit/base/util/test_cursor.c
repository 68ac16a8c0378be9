/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cursor.h"

static void reads_until_short_and_then_nothing(void **state)
{
    (void)state;
    struct cursor c = cursor_of("\1\0\0\2\3\4", 6);
    assert_int_equal(cursor_u8(&c), 1);
    assert_int_equal(cursor_u32be(&c), 0x203);
    assert_int_equal(cursor_left(&c), 1);
    assert_false(c.is_short);
    assert_int_equal(cursor_u32be(&c), 0);
    assert_true(c.is_short);
    assert_int_equal(cursor_u8(&c), 0); /* though a byte is left */
    assert_int_equal(cursor_left(&c), 1);
}

static void takes_exactly_the_available_bytes(void **state)
{
    (void)state;
    for (size_t size = 0; size <= 5; size++) {
        struct cursor c = cursor_of("abcd", 4);
        const uint8_t *taken = cursor_take(&c, size);
        assert_int_equal(taken != NULL, size <= 4);
        assert_int_equal(c.is_short, size > 4);
        assert_int_equal(cursor_left(&c), size <= 4 ? 4 - size : 4);
    }
}

static void reads_numbers_of_protobuf(void **state)
{
    (void)state;
    struct cursor c = cursor_of("\0\x7f\x80\1\xff\xff\xff\xff\xff\xff\xff\xff\xff\1\x80", 15);
    assert_int_equal(cursor_varint(&c), 0);
    assert_int_equal(cursor_varint(&c), 127);
    assert_int_equal(cursor_varint(&c), 128);
    assert_true(cursor_varint(&c) == UINT64_MAX && !c.is_short);
    assert_true(cursor_varint(&c) == 0 && c.is_short);
    c = cursor_of("\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\1", 11);
    assert_true(cursor_varint(&c) == 0 && c.is_short); /* eleven bytes are none */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_until_short_and_then_nothing),
        cmocka_unit_test(takes_exactly_the_available_bytes),
        cmocka_unit_test(reads_numbers_of_protobuf),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
