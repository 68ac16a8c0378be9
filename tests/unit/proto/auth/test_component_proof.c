/* SPDX-License-Identifier: Apache-2.0 */
/* component_proof: as the examples of others have it. */
#include "tests/support/unit.h"

#include "proto/auth/component_proof.h"

static const struct proof_case {
    const char *name, *id, *secret, *want;
} cases[] = {
    {"nothing", "", "", "da39a3ee5e6b4b0d3255bfef95601890afd80709"},
    {"id and secret are one text", "a", "bc", "a9993e364706816aba3e25717850c26c9cd0d89d"},
    {"wherever it is cut", "ab", "c", "a9993e364706816aba3e25717850c26c9cd0d89d"},
};

static void proof_case_holds(void **state)
{
    const struct proof_case *t = *state;
    char proof[COMPONENT_PROOF_SIZE];
    component_proof_make(span_text(t->id), span_text(t->secret), proof);
    assert_memory_equal(proof, t->want, sizeof(proof));
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases)];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = proof_case_holds,
                                       .initial_state = (void *)&cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
