/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/services/directory/directory_user.h"
#include "cluster/services/object/object_batch.h"
#include "node/auth/auth_account.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"
#include "tests/support/failing_reads.h"
#include "tests/support/store.h"

static void a_failed_read_does_not_replace_the_ldap_bind(void **state)
{
    CLEANUP(store_close) struct store s;
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct auth_account account;
    Admin__EndUser *user = NULL;
    (void)state;
    store_populate(&s);
    (void)store_upgrade(&s);
    Admin__LdapSystem *system = OBJECT_NEW(kinds_ldap_system, &s.arena);
    Admin__LdapAuthentication *bind = OBJECT_NEW(kinds_ldap_authentication, &s.arena);
    Admin__LdapDirectory *directory = OBJECT_NEW(kinds_ldap_directory, &s.arena);
    assert_int_equal(
        directory_user_by_address(store_view(&s), SPAN(STORE_ALICE), &s.arena, &user), 1);
    system->name = bind->name = UNCONST(OBJECT_SINGLETON_NAME);
    bind->enabled = true;
    user->ldap_directory = directory->name = UNCONST("corp");
    (void)object_batch_put(&batch, &kinds_ldap_system, system, OBJECT_BATCH_PUT);
    (void)object_batch_put(&batch, &kinds_ldap_authentication, bind, OBJECT_BATCH_PUT);
    (void)object_batch_put(&batch, &kinds_ldap_directory, directory, OBJECT_BATCH_PUT);
    Store__ObjectOp *op =
        object_batch_put(&batch, &kinds_directory_user, user, OBJECT_BATCH_REPLACE);
    op->key = UNCONST(STORE_ALICE);
    op->account = RPC_MESSAGE_NEW(&s.arena, store__object_account);
    assert_int_equal(store_apply(&s, object_batch_command(&batch)).outcome,
                     STORE__RESULT__OUTCOME__DONE);
    FAILING_READS_EACH (nth) {
        const int rc = auth_account_find(store_view(&s), AUTH_ACCOUNT_ADDRESS,
                                         SPAN(STORE_ALICE), &s.arena, &account);
        assert_true(rc == ERR_STORAGE || (rc == 1 && account.uses_ldap));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_read_does_not_replace_the_ldap_bind)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
