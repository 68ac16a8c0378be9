/* SPDX-License-Identifier: Apache-2.0 */
/* grant.h and grant_revocation.h over a real store. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/grant/grant_revocation.h"
#include "tests/support/failing_reads.h"
#include "tests/support/store.h"

enum { HOUR_MS = 3600000 };

static struct store store;

static int grants_setup(void **state)
{
    (void)state;
    store_populate(&store);
    return store_upgrade(&store).outcome != STORE__RESULT__OUTCOME__DONE;
}

static int grants_teardown(void **state)
{
    (void)state;
    store_close(&store);
    return 0;
}

static const struct statedb_view *view(void)
{
    return store_view(&store);
}

static struct grant grant_of(enum grant_kind kind, const char *user, const char *client)
{
    return (struct grant){.kind = kind,
                          .user = span_text(user),
                          .stamp = grant_stamp_now(view(), span_text(user)),
                          .client = client};
}

static Store__Result__Outcome commit(struct object_batch *batch)
{
    const Store__Result result = store_apply(&store, object_batch_command(batch));
    object_batch_done(batch);
    *batch = (struct object_batch){0};
    return result.outcome;
}

static void a_recreated_account_inherits_no_grant(void **state)
{
    const struct grant grant = grant_of(GRANT_SIP, STORE_ALICE, NULL);
    Store__UserRemove removal = STORE__USER_REMOVE__INIT;
    (void)state;
    assert_int_equal(grant_check(view(), &grant), GRANT_VALID);
    removal.user = (char *)STORE_ALICE;
    (void)store_apply(&store, STORE_COMMAND(USER_REMOVE, user_remove, &removal));
    assert_int_equal(grant_check(view(), &grant), GRANT_NO_ACCOUNT);
    (void)store_user(&store, STORE_ALICE);
    assert_int_equal(grant_check(view(), &grant), GRANT_OUTDATED);
    assert_true(grant_has_ended(view(), grant.stamp.credentials_index, &grant));
    assert_false(grant_has_ended(view(), grant.stamp.credentials_index - 1, &grant));
}

static void without_an_index_the_account_must_be_older(void **state)
{
    const uint64_t now_ms = store.stamp_us / 1000;
    struct grant grant = {.user = SPAN(STORE_ALICE), .issued_ms = now_ms + HOUR_MS};
    (void)state;
    assert_int_equal(grant_check(view(), &grant), GRANT_VALID);
    grant.issued_ms = now_ms - HOUR_MS;
    assert_int_equal(grant_check(view(), &grant), GRANT_OUTDATED);
}

static void revocations_have_a_scope(void **state)
{
    static const struct {
        const char *name, *user, *client, *origin_id;
        enum grant_kind kind;
        bool is_local_client, is_later, is_revoked;
    } rows[] = {
        {"the kind", STORE_ALICE, .kind = GRANT_CONSOLE, .is_revoked = true},
        {"a later login", STORE_ALICE, .kind = GRANT_CONSOLE, .is_later = true},
        {"another kind", STORE_ALICE, .kind = GRANT_TOKEN},
        {"another user", STORE_BOB, .kind = GRANT_CONSOLE},
        {"the binding", STORE_ALICE, "sip-1", .kind = GRANT_SIP, .is_revoked = true},
        {"another binding", STORE_ALICE, "sip-2", .kind = GRANT_SIP},
        {"the client", STORE_BOB, "JABBER", .is_local_client = true, .is_revoked = true},
        {"a later client", STORE_BOB, "jabber", .is_local_client = true, .is_later = true},
        {"another cluster's client", STORE_BOB, "jabber", .kind = GRANT_TOKEN},
        {"the origin", STORE_BOB, .origin_id = "t1", .is_later = true, .is_revoked = true},
        {"another origin", STORE_BOB, .origin_id = "t2"},
    };
    struct object_batch batch = {0};
    (void)state;
    grant_revocation_stage_user(&batch, GRANT_CONSOLE, STORE_ALICE, "");
    grant_revocation_stage_user(&batch, GRANT_SIP, STORE_ALICE, "sip-1");
    grant_revocation_stage_client(&batch, "Jabber");
    grant_revocation_stage_id(&batch, "t1", 0);
    assert_int_equal(commit(&batch), STORE__RESULT__OUTCOME__DONE);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct grant grant = grant_of(rows[i].kind, rows[i].user, rows[i].client);
        grant.stamp.login_ms += rows[i].is_later ? HOUR_MS : (uint64_t)-HOUR_MS;
        grant.ids[2] = rows[i].origin_id;
        grant.is_local_client = rows[i].is_local_client;
        if (grant_check(view(), &grant) != (rows[i].is_revoked ? GRANT_REVOKED : GRANT_VALID))
            fail_msg("%s", rows[i].name);
    }
}

static void a_copied_revocation_of_an_entry_needs_no_account(void **state)
{
    Admin__TokenRevocation copy = ADMIN__TOKEN_REVOCATION__INIT;
    struct object_batch batch = {0};
    const uint64_t at_ms = grant_stamp_now(view(), SPAN_NONE).login_ms - HOUR_MS;
    (void)state;
    copy.ldap_id = (char *)"e1";
    copy.client_id = (char *)"Jabber";
    copy.revoked_ms = at_ms;
    grant_revocation_stage_copy(view(), &batch, &copy);
    assert_int_equal(commit(&batch), STORE__RESULT__OUTCOME__DONE);
    assert_int_equal(grant_revocation_applies_to_entry(view(), "e1", "jabber", at_ms), 1);
    assert_int_equal(grant_revocation_applies_to_entry(view(), "e1", "jabber", at_ms + 1), 0);
    assert_int_equal(grant_revocation_applies_to_entry(view(), "e1", "other", at_ms), 0);
    assert_int_equal(grant_revocation_applies_to_entry(view(), "e2", "jabber", at_ms), 0);
    grant_revocation_stage_copy(view(), &batch, &copy);
    assert_int_equal(batch.count, 0);
    object_batch_done(&batch);
}

static void add_user_name(struct span user, void *arg)
{
    strbuf_printf(arg, "%.*s;", SPAN_ARG(user));
}

static void polling_reports_each_revocation_once(void **state)
{
    CLEANUP(strbuf_done) struct strbuf seen = {0};
    struct object_batch batch = {0};
    uint64_t index = 0;
    (void)state;
    for (int round = 0; round < 2; round++) {
        grant_revocation_stage_user(&batch, GRANT_SIP, round ? STORE_ALICE : STORE_BOB,
                                    round ? "sip-1" : "");
        assert_int_equal(commit(&batch), STORE__RESULT__OUTCOME__DONE);
        grant_revocation_poll(view(), &index, add_user_name, &seen);
        grant_revocation_poll(view(), &index, add_user_name, &seen);
    }
    assert_string_equal(seen.data, STORE_BOB ";" STORE_ALICE ";");
}

static Store__Result__Outcome use_refresh_token(uint64_t generation)
{
    struct object_batch batch = {0};
    grant_revocation_stage_refresh(&batch, "t1", generation, 0);
    return commit(&batch);
}

static void each_generation_is_used_once(void **state)
{
    uint64_t generation = 0;
    (void)state;
    for (int round = 0; round < 3; round++) {
        const uint64_t used = generation;
        assert_int_equal(use_refresh_token(used), STORE__RESULT__OUTCOME__DONE);
        assert_int_not_equal(use_refresh_token(used), STORE__RESULT__OUTCOME__DONE);
        assert_int_equal(grant_revocation_generation(view(), "t1", &generation), 0);
        assert_true(generation > used);
    }
}

#define GRANT_TEST(name) cmocka_unit_test_setup_teardown(name, grants_setup, grants_teardown)

static void a_failed_read_lifts_no_revocation(void **state)
{
    struct grant grant = grant_of(GRANT_CONSOLE, STORE_ALICE, NULL);
    struct object_batch batch = {0};
    (void)state;
    grant.stamp.login_ms -= HOUR_MS;
    grant_revocation_stage_user(&batch, GRANT_CONSOLE, STORE_ALICE, "");
    assert_int_equal(commit(&batch), STORE__RESULT__OUTCOME__DONE);
    FAILING_READS_EACH (nth) {
        const int verdict = grant_check(view(), &grant);
        assert_true(verdict == GRANT_REVOKED || verdict == ERR_STORAGE);
    }
}

static size_t change_password(uint64_t changed_ms)
{
    struct object_batch batch = {0};
    Admin__EndUser user = ADMIN__END_USER__INIT;
    user.address = (char *)STORE_ALICE;
    user.ldap_id = (char *)"entry";
    grant_revocation_stage_password(view(), &batch, &user, changed_ms);
    const size_t count = batch.count;
    if (count > 0)
        assert_int_equal(commit(&batch), STORE__RESULT__OUTCOME__DONE);
    object_batch_done(&batch);
    return count;
}

static void a_new_ldap_password_revokes_earlier_logins_once(void **state)
{
    struct grant grant = grant_of(GRANT_TOKEN, STORE_ALICE, NULL);
    const uint64_t now_ms = grant.stamp.login_ms, changed_ms = now_ms - HOUR_MS;
    (void)state;
    assert_int_equal(change_password(now_ms + HOUR_MS), 0);
    assert_int_equal(change_password(now_ms - (1000ULL * HOUR_MS)), 0);
    assert_true(change_password(changed_ms) > 0);
    assert_int_equal(change_password(changed_ms), 0);
    grant.stamp.login_ms = changed_ms;
    assert_int_equal(grant_check(view(), &grant), GRANT_VALID);
    grant.stamp.login_ms = changed_ms - 1;
    assert_int_equal(grant_check(view(), &grant), GRANT_REVOKED);

    /* A reset has no time. An earlier change does not take its revocation back. */
    assert_true(change_password(UINT64_MAX) > 0);
    assert_int_equal(change_password(UINT64_MAX), 0);
    assert_true(change_password(changed_ms + 1) > 0);
    grant.stamp.login_ms = now_ms - 1;
    assert_int_equal(grant_check(view(), &grant), GRANT_REVOKED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GRANT_TEST(a_recreated_account_inherits_no_grant),
        GRANT_TEST(without_an_index_the_account_must_be_older),
        GRANT_TEST(a_failed_read_lifts_no_revocation),
        GRANT_TEST(revocations_have_a_scope),
        GRANT_TEST(a_copied_revocation_of_an_entry_needs_no_account),
        GRANT_TEST(a_new_ldap_password_revokes_earlier_logins_once),
        GRANT_TEST(polling_reports_each_revocation_once),
        GRANT_TEST(each_generation_is_used_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
