/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/read/read_archive_id.h"

static void an_id_is_found_only_with_its_own_tag(void **state)
{
    static const struct {
        const char *id;
        uint64_t tag, index;
    } rows[] = {
        {"17", 0, 17},     {"17-ff", 255, 17}, {"17", 255, 0},       {"17-ff", 0, 0},
        {"17-fe", 255, 0}, {"17-", 0, 0},      {"17-0ff", 255, 0},   {"-ff", 255, 0},
        {"", 0, 0},        {"x-ff", 255, 0},   {"17-ff-ff", 255, 0},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (read_archive_id_index(span_text(rows[i].id), rows[i].tag) != rows[i].index)
            fail_msg("%s", rows[i].id);
}

static void the_longest_id_is_read_back(void **state)
{
    struct arena arena = {0};
    (void)state;
    assert_string_equal(read_archive_id_text(&arena, 0, 17).ptr, "17");
    const struct span id = read_archive_id_text(&arena, UINT64_MAX, UINT64_MAX);
    assert_int_equal(read_archive_id_index(id, UINT64_MAX), UINT64_MAX);
    arena_done(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_id_is_found_only_with_its_own_tag),
        cmocka_unit_test(the_longest_id_is_read_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
