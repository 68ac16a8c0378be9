/* SPDX-License-Identifier: Apache-2.0 */
/* Linked into a unit test that is rebuilt over the simulated disk. Skips the tests whose names
 * match SKIPPED_TESTS, which need real files or processes. */
#include "tests/support/unit.h"

__attribute__((constructor)) static void skip_tests(void)
{
    cmocka_set_skip_filter(SKIPPED_TESTS);
}
