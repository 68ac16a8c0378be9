/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/ha/divergence.h"

struct verdict_case {
    const char *name;
    size_t voters;
    struct divergence_report reports[5];
    uint64_t index, hash; /* 0: no verdict */
};

static const struct verdict_case cases[] = {
    {"all agree", 3, {{1, 40, 7, false}, {2, 40, 7, false}, {3, 40, 7, false}}, 0, 0},
    {"one differs", 3, {{1, 40, 7, false}, {2, 40, 8, false}, {3, 40, 7, false}}, 40, 7},
    {"the first differs", 3, {{1, 40, 8, false}, {2, 40, 7, false}, {3, 40, 7, false}}, 40, 7},
    {"one against one", 2, {{1, 40, 7, false}, {2, 40, 8, false}}, 0, 0},
    {"the third is silent", 3, {{1, 40, 7, false}, {2, 40, 8, false}}, 0, 0},
    {"hashes at different indexes",
     3,
     {{1, 40, 7, false}, {2, 80, 8, false}, {3, 40, 7, false}},
     0,
     0},
    {"no hash recorded yet", 3, {{1, 0, 0, false}, {2, 0, 1, false}, {3, 0, 0, false}}, 0, 0},
    {"a standby that differs is listed first", 1, {{1, 40, 8, true}, {2, 40, 7, false}}, 40, 7},
    {"three of five",
     5,
     {{1, 40, 7, false},
      {2, 40, 8, false},
      {3, 40, 7, false},
      {4, 40, 9, false},
      {5, 40, 7, false}},
     40,
     7},
};

static void the_majority_hash_is_the_verdict(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct verdict_case *c = &cases[i];
        uint64_t index = 0, hash = 0;
        const bool is_found =
            divergence_find(c->reports, COUNT_OF(c->reports), c->voters, &index, &hash);
        if (is_found != (c->index > 0) || index != c->index || hash != c->hash)
            fail_msg("%s", c->name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_majority_hash_is_the_verdict),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
