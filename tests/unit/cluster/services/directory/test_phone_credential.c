/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/phone_credential.h"
#include "proto/rpc/object/object_rules.h"

/* The expected hashes are those of md5sum and sha256sum. */
static void each_user_name_has_its_hashes(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__EndUser *user = object_rules_new(&kinds_directory_user, &arena);
    struct phone_credential credential, other;
    (void)state;
    user->name = arena_text(&arena, SPAN("Mufasa"));
    user->address = arena_text(&arena, SPAN("king@example.org"));
    user->sip_password = arena_text(&arena, SPAN("Circle of Life"));
    phone_credential_set(user, &arena);
    assert_string_equal(user->sip_password, "");
    assert_true(phone_credential_get(user, SPAN("Mufasa"), &credential));
    assert_string_equal(credential.md5, "f0b7a5e1e51d13ac7eba63ea124d95f4");
    assert_string_equal(credential.sha256,
                        "0158792b824c4573fdbac902e901bfa206aee8cc00ec214b7705e7383b12bbfe");
    assert_true(phone_credential_get(user, SPAN("king"), &other));
    assert_string_not_equal(other.md5, credential.md5);
    assert_true(phone_credential_get(user, SPAN("king@example.org"), &other));
    assert_false(phone_credential_get(user, SPAN("mufasa"), &other));
    assert_false(phone_credential_get(user, SPAN(""), &other));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_user_name_has_its_hashes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
