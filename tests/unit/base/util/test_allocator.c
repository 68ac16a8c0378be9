/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <dlfcn.h>
#include <stdlib.h>

#include "base/util/allocator.h"

/* With jemalloc it is tuned, with any other allocator nothing happens; memory is to be had
 * afterwards either way. */
static void tunes_the_linked_allocator(void **state)
{
    (void)state;
    assert_int_equal(allocator_tune(), dlsym(RTLD_DEFAULT, "mallctl") != NULL);
    void *memory = malloc(100);
    assert_non_null(memory);
    free(memory);
    allocator_trim();
    memory = malloc(100);
    assert_non_null(memory);
    free(memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(tunes_the_linked_allocator)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
