/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/mem.h"
#include "replication/state/compaction_plan.h"

enum { FILES_MAX = 6, ROWS_PER_MIB = 8000 };

struct plan_file {
    const char *keys; /* first and last key, one letter each */
    int level;
    uint64_t mib, deletions;
    bool is_uncompressed;
};

struct plan_case {
    const char *name;
    const char *want; /* NULL: nothing to do */
    bool is_index_due;
    struct plan_file files[FILES_MAX];
};

#define DATA(keys, level, mib)          {keys, level, mib, 0, false}
#define OLD(keys, level, mib)           {keys, level, mib, 0, true}
#define DELETED(keys, level, deletions) {keys, level, 0, deletions, false}

static const struct plan_case plan_cases[] = {
    {"no files", NULL, false, {DATA(NULL, 0, 0)}},
    {"too little to merge", NULL, false, {DATA("ab", 2, 3), DATA("cd", 2, 3)}},
    {"small neighbours",
     "ch",
     false,
     {DATA("gh", 2, 3), DATA("ab", 2, 9), DATA("cd", 2, 3), DATA("ef", 2, 3),
      DATA("ij", 2, 3)}},
    {"a large file between them",
     NULL,
     false,
     {DATA("ab", 2, 3), DATA("cd", 2, 3), DATA("ef", 2, 9), DATA("gh", 2, 3)}},
    {"in different levels",
     NULL,
     false,
     {DATA("ab", 2, 3), DATA("cd", 2, 3), DATA("ef", 1, 3)}},
    {"in level 0", NULL, false, {DATA("ab", 0, 3), DATA("cd", 0, 3), DATA("ef", 0, 3)}},
    {"above a large file",
     NULL,
     false,
     {DATA("az", 3, 99), DATA("ab", 2, 3), DATA("cd", 2, 3), DATA("ef", 2, 3)}},
    {"a large store merges more",
     NULL,
     false,
     {DATA("aa", 3, 4000), DATA("bb", 2, 3), DATA("cd", 2, 3), DATA("ef", 2, 3)}},
    {"a step of the conversion",
     "cf",
     true,
     {DATA("ab", 2, 9), OLD("cd", 2, 200), OLD("ef", 2, 200), OLD("gh", 2, 6),
      OLD("ij", 1, 6)}},
    {"expired messages in several files",
     "af",
     false,
     {DATA("af", 3, 100), DATA("gz", 3, 900), DELETED("ab", 1, 150000),
      DELETED("cd", 2, 60000)}},
    {"few expired messages", NULL, false, {DATA("af", 3, 100), DELETED("ab", 1, 150000)}},
    {"scattered deletions",
     NULL,
     false,
     {DATA("af", 3, 100), DATA("gz", 3, 100), DELETED("az", 1, 300000)}},
    {"many scattered deletions",
     "af",
     true,
     {DATA("af", 3, 100), DATA("gz", 3, 100), DELETED("az", 0, 500000)}},
};

static void plan_case_holds(void **state)
{
    const struct plan_case *t = *state;
    struct compaction_plan_file files[FILES_MAX];
    struct compaction_plan plan = {0};
    size_t count = 0;
    for (const struct plan_file *f = t->files; f->keys; f++)
        files[count++] =
            (struct compaction_plan_file){.first = span_of(f->keys, 1),
                                          .last = span_of(f->keys + 1, 1),
                                          .size = f->mib << 20,
                                          .rows = f->mib * ROWS_PER_MIB + f->deletions,
                                          .deletions = f->deletions,
                                          .level = f->level,
                                          .is_uncompressed = f->is_uncompressed};
    assert_int_equal(compaction_plan_is_index_due(files, count, 300 << 20), t->is_index_due);
    assert_false(compaction_plan_is_index_due(files, count, 100 << 20));
    assert_int_equal(compaction_plan_messages(files, count, &plan), t->want != NULL);
    if (t->want)
        assert_true(span_equal(plan.first, span_of(t->want, 1)) &&
                    span_equal(plan.last, span_of(t->want + 1, 1)));
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(plan_cases)];
    for (size_t i = 0; i < COUNT_OF(plan_cases); i++)
        tests[i] = (struct CMUnitTest){.name = plan_cases[i].name,
                                       .test_func = plan_case_holds,
                                       .initial_state = (void *)&plan_cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
