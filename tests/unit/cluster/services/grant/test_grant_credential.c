/* SPDX-License-Identifier: Apache-2.0 */
/* The owners of credentials that earlier releases stored, which name only their creator. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/grant/grant_credential.h"
#include "tests/support/store.h"

static void the_creator_is_the_owner_if_that_is_a_user(void **state)
{
    static const struct {
        const char *created_by, *owner;
        bool has_left;
    } rows[] = {
        {"uid 0", "", false},
        {"token ci@example.org", "", false},
        {"CN=ops@example.org", "", false},
        {STORE_BOB, STORE_BOB, false},
        {STORE_ALICE, STORE_ALICE, true}, /* a namesake has the address now */
        {"nobody@example.org", "nobody@example.org", true},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__AdminCredential credential = ADMIN__ADMIN_CREDENTIAL__INIT;
    Store__UserRemove removal = STORE__USER_REMOVE__INIT;
    struct store store;
    (void)state;
    store_populate(&store);
    (void)store_upgrade(&store);
    credential.version = store.index;
    credential.created_us = store.stamp_us;
    removal.user = UNCONST(STORE_ALICE);
    (void)store_apply(&store, STORE_COMMAND(USER_REMOVE, user_remove, &removal));
    (void)store_user(&store, STORE_ALICE);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        credential.created_by = UNCONST(rows[i].created_by);
        const struct grant_credential_owner owner =
            grant_credential_owner(store_view(&store), &credential, &arena);
        if (strcmp(owner.address, rows[i].owner) != 0 || owner.has_left != rows[i].has_left)
            fail_msg("%s: \"%s\", %d", rows[i].created_by, owner.address, owner.has_left);
    }
    store_close(&store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_creator_is_the_owner_if_that_is_a_user)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
