/* SPDX-License-Identifier: Apache-2.0 */
/* Key encoding: keys sort like the values that they encode, and adjacent strings stay
 * distinct. */
#include "tests/support/unit.h"

#include "replication/state/keyspace.h"

static const struct order_case {
    const char *name;
    uint64_t low, high;
} orders[] = {
    {"neighbours", 1, 2},
    {"across a byte boundary", 255, 256},
    {"across 32 bits", 0xffffffffULL, 0x100000000ULL},
    {"minimum and maximum", 0, UINT64_MAX},
};

static void numbers_sort_as_bytes(void **state)
{
    (void)state;
    struct strbuf a = {0}, b = {0};
    for (size_t i = 0; i < COUNT_OF(orders); i++) {
        keyspace_user_number(&a, 0, SPAN("x@y"), orders[i].low);
        keyspace_user_number(&b, 0, SPAN("x@y"), orders[i].high);
        assert_true(span_compare(strbuf_span(&a), strbuf_span(&b)) < 0);
        assert_true(keyspace_tail_u64(strbuf_span(&b), 8) == orders[i].high);
    }
    strbuf_done(&a);
    strbuf_done(&b);
}

static void one_name_is_no_prefix_of_another(void **state)
{
    (void)state;
    struct strbuf prefix = {0}, other = {0}, after = {0};
    keyspace_text(&prefix, 0, SPAN("al"));
    keyspace_pair(&other, 0, SPAN("alice"), SPAN("x"));
    assert_false(span_has_prefix(strbuf_span(&other), strbuf_span(&prefix)));
    keyspace_pair(&other, 0, SPAN("al"), SPAN("ice"));
    assert_true(span_has_prefix(strbuf_span(&other), strbuf_span(&prefix)));
    strbuf_add(&after, strbuf_span(&prefix));
    keyspace_after_prefix(&after);
    assert_true(span_compare(strbuf_span(&other), strbuf_span(&after)) < 0);
    keyspace_text(&other, 0, SPAN("al\001"));
    assert_true(span_compare(strbuf_span(&other), strbuf_span(&after)) >= 0);
    strbuf_done(&prefix);
    strbuf_done(&other);
    strbuf_done(&after);
}

static void end_of_a_prefix_carries(void **state)
{
    (void)state;
    static const struct {
        struct span prefix, after;
    } cases[] = {
        {{"a", 1}, {"b", 1}},
        {{"a\xff\xff", 3}, {"b", 1}},
        {{"\xff\xff", 2}, {"", 0}}, /* no upper bound */
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct strbuf key = {0};
        strbuf_add(&key, cases[i].prefix);
        keyspace_after_prefix(&key);
        assert_true(span_equal(strbuf_span(&key), cases[i].after));
        strbuf_done(&key);
    }
}

static void both_sides_make_one_key(void **state)
{
    (void)state;
    struct strbuf one = {0}, other = {0};
    keyspace_archive_both(&one, 3, SPAN("al"), SPAN("alice"), 258);
    keyspace_archive_both(&other, 3, SPAN("alice"), SPAN("al"), 258);
    assert_true(span_equal(strbuf_span(&one), strbuf_span(&other)));
    keyspace_both(&other, 3, SPAN("alice"), SPAN("al"));
    assert_true(span_has_prefix(strbuf_span(&one), strbuf_span(&other)));
    strbuf_done(&one);
    strbuf_done(&other);
}

static void fields_can_be_read_back(void **state)
{
    (void)state;
    struct strbuf key = {0};
    keyspace_archive_with(&key, 3, SPAN("u"), SPAN("c"), 258);
    const struct span k = strbuf_span(&key);
    assert_memory_equal(k.ptr, "\0\0\0\3u\0c\0\0\0\0\0\0\0\1\2", k.size);
    assert_true(span_is(keyspace_text_at(k, 0), "u"));
    assert_true(span_is(keyspace_text_at(k, 1), "c"));
    assert_true(span_is_none(keyspace_text_at(SPAN("\0\0\0\3u"), 0)));
    assert_true(span_is_none(keyspace_text_at(SPAN("\0\0"), 0)));
    assert_true(span_is_none(keyspace_tail(SPAN("short"), 16)));
    assert_int_equal(keyspace_tail_u64(SPAN("short"), 8), 0);
    strbuf_done(&key);
}

static void origin_id_keys_hash_the_recipient(void **state)
{
    (void)state;
    struct strbuf a = {0}, b = {0};
    keyspace_origin_id(&a, 0, 258, SPAN("s"), SPAN("recipient"), SPAN("1"));
    assert_int_equal(a.size, 4 + 8 + 2 + 16);
    assert_int_equal(keyspace_head_u64(strbuf_span(&a)), 258);
    assert_memory_equal(a.data + 4 + 8 + 2, /* FNV-1a, 128 bits, of "recipient\0" "1" */
                        "\xd3\x3d\x12\x28\xc7\x50\x9a\xc2\x20\xbf\xf5\x52\xa5\x65\x7e\x73", 16);
    keyspace_origin_id(&b, 0, 258, SPAN("s"), SPAN("recipien"), SPAN("t1"));
    assert_false(span_equal(strbuf_span(&a), strbuf_span(&b)));
    keyspace_origin_id(&b, 0, 1ULL << 40, SPAN("s"), SPAN("recipient"), SPAN("1"));
    assert_true(span_compare(strbuf_span(&a), strbuf_span(&b)) < 0);
    keyspace_set_bucket(&b, 258);
    assert_true(span_equal(strbuf_span(&a), strbuf_span(&b)));
    keyspace_origin_ids_of(&b, 0, 258, SPAN("s"));
    assert_true(span_has_prefix(strbuf_span(&a), strbuf_span(&b)));
    assert_int_equal(keyspace_head_u64(SPAN("short")), 0);
    strbuf_done(&a);
    strbuf_done(&b);
}

static void every_family_has_a_name_of_its_own(void **state)
{
    (void)state;
    for (enum keyspace_cf i = 0; i < KEYSPACE_CF_COUNT; i++) {
        assert_non_null(keyspace_name(i));
        for (enum keyspace_cf k = 0; k < i; k++)
            assert_string_not_equal(keyspace_name(i), keyspace_name(k));
        for (const char *const *name = keyspace_retired(); *name; name++)
            assert_string_not_equal(keyspace_name(i), *name);
    }
}

struct tag {
    const char *name;
    char byte;
};

#define TAG(name, byte) {#name, (byte)},
#define TAGS(...)       ((const struct tag[]){__VA_ARGS__{0}})

static void no_two_kinds_of_row_share_a_prefix(void **state)
{
    (void)state;
    /* Each list has the tags that can follow the same bytes of a key. */
    const struct tag *const places[] = {
        TAGS(KEYSPACE_MENTION_TAGS(TAG) KEYSPACE_OBJECT_TAGS(TAG)
                 KEYSPACE_CONTACT_GROUP_TAGS(TAG)),
        TAGS(KEYSPACE_CLUSTER_TAGS(TAG)),
        TAGS(KEYSPACE_PEER_TAGS(TAG)),
        TAGS(KEYSPACE_WALL_TAGS(TAG)),
        TAGS(KEYSPACE_SOURCE_TAGS(TAG)),
        TAGS(KEYSPACE_REMOVAL_TAGS(TAG)),
        TAGS(KEYSPACE_DELETION_TAGS(TAG)),
        TAGS(KEYSPACE_HISTORY_TAGS(TAG)),
        TAGS(KEYSPACE_ITEM_TAGS(TAG)),
        TAGS(KEYSPACE_ROOM_TAGS(TAG)),
        TAGS(KEYSPACE_PROBE_TAGS(TAG)),
    };

    for (size_t i = 0; i < COUNT_OF(places); i++)
        for (const struct tag *a = places[i]; a->name; a++)
            for (const struct tag *b = a + 1; b->name; b++)
                if (a->byte == b->byte)
                    fail_msg("%s and %s have the tag '%c'", a->name, b->name, a->byte);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_sort_as_bytes),
        cmocka_unit_test(one_name_is_no_prefix_of_another),
        cmocka_unit_test(end_of_a_prefix_carries),
        cmocka_unit_test(no_two_kinds_of_row_share_a_prefix),
        cmocka_unit_test(both_sides_make_one_key),
        cmocka_unit_test(fields_can_be_read_back),
        cmocka_unit_test(origin_id_keys_hash_the_recipient),
        cmocka_unit_test(every_family_has_a_name_of_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
