/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "proto/auth/dialback_key.h"

static void the_example_of_xep_0185(void **state)
{
    struct dialback_key_input input = {SPAN("s3cr3tf0rd14lb4ck"), SPAN("xmpp.example.com"),
                                       SPAN("example.org"), SPAN("D60000229F")};
    const struct span key =
        SPAN("37c69b1cf07a3f67c04a5ef5902fa5114f2c76fe4a2686482ba5b89323075643");
    (void)state;

    assert_true(dialback_key_matches(&input, key));
    assert_false(dialback_key_matches(&input, span_first(key, key.size - 1)));
    input.stream_id = SPAN("D60000229E");
    assert_false(dialback_key_matches(&input, key));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_example_of_xep_0185)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
