/* SPDX-License-Identifier: Apache-2.0 */
/* Device passwords: the races that only the log's order decides. */
#include "tests/support/unit.h"

#include "replication/read/read_device_password.h"
#include "tests/support/store.h"

enum { DONE = STORE__RESULT__OUTCOME__DONE, MALFORMED = STORE__RESULT__OUTCOME__MALFORMED };
enum { COUNT_MAX = 2 };

static Store__Result change(struct store *s, Store__DevicePasswordChange *c)
{
    c->user = store_text(s, STORE_ALICE);
    return store_apply(s, STORE_COMMAND(DEVICE_PASSWORD_CHANGE, device_password_change, c));
}

static Store__Result create(struct store *s, uint64_t id, uint64_t login_index,
                            uint64_t expires_us)
{
    Store__DevicePasswordChange c = STORE__DEVICE_PASSWORD_CHANGE__INIT;
    Store__DevicePassword device = STORE__DEVICE_PASSWORD__INIT;
    device.id = id;
    device.expires_us = expires_us;
    c.created = &device;
    c.login_index = login_index;
    c.count_max = COUNT_MAX;
    return change(s, &c);
}

static Store__Result bind_with(struct store *s, char session, uint64_t id)
{
    Store__SessionClaim c = STORE__SESSION_CLAIM__INIT;
    c.session_id =
        (ProtobufCBinaryData){KEYSPACE_SESSION_SIZE, (uint8_t *)store_id(s, session)};
    c.user = store_text(s, STORE_ALICE);
    c.resource = store_text(s, (char[]){session, 0});
    c.device_password = id;
    return store_apply(s, STORE_COMMAND(SESSION_CLAIM, session_claim, &c));
}

static bool has_session(struct store *s, char session)
{
    READ_OWNED Store__SessionRow *row = NULL;
    return read_session(store_view(s), span_of(store_id(s, session), KEYSPACE_SESSION_SIZE),
                        &row) == 1;
}

static uint64_t open_store(struct store *s)
{
    store_populate(s);
    return store_upgrade(s).index;
}

static void a_bind_after_the_revocation_is_refused(void **state)
{
    (void)state;
    struct store s;
    const uint64_t login = open_store(&s);
    Store__DevicePasswordChange revoke = STORE__DEVICE_PASSWORD_CHANGE__INIT;

    assert_int_equal(create(&s, 1, login, 0).outcome, DONE);
    assert_int_equal(create(&s, 2, login, 0).outcome, DONE);
    assert_int_equal(bind_with(&s, 'x', 1).outcome, DONE);
    assert_int_equal(bind_with(&s, 'y', 2).outcome, DONE);
    assert_int_equal(change(&s, &revoke).outcome, MALFORMED);
    revoke.revoked = 1;
    assert_int_equal(change(&s, &revoke).outcome, DONE);
    assert_false(has_session(&s, 'x'));
    assert_true(has_session(&s, 'y'));
    assert_string_equal(bind_with(&s, 'z', 1).reason, "disabled");
    store_close(&s);
}

static void a_login_from_before_a_revocation_makes_none(void **state)
{
    (void)state;
    struct store s;
    const uint64_t login = open_store(&s);
    Store__TokensRevoke revoke = STORE__TOKENS_REVOKE__INIT;

    revoke.user = store_text(&s, STORE_ALICE);
    const uint64_t revoked =
        store_apply(&s, STORE_COMMAND(TOKENS_REVOKE, tokens_revoke, &revoke)).index;
    assert_string_equal(create(&s, 1, login, 0).reason, "credentials-changed");
    assert_int_equal(create(&s, 1, revoked, 0).outcome, DONE);
    assert_string_equal(create(&s, 1, revoked, 0).reason, "duplicate");
    store_close(&s);
}

static void only_expired_ones_make_room(void **state)
{
    (void)state;
    struct store s;
    const uint64_t login = open_store(&s);
    Store__DevicePasswords *list = NULL;

    assert_int_equal(create(&s, 1, login, 1).outcome, DONE);
    assert_int_equal(create(&s, 2, login, 0).outcome, DONE);
    assert_string_equal(bind_with(&s, 'x', 1).reason, "disabled");
    assert_int_equal(create(&s, 3, login, 0).outcome, DONE);
    assert_string_equal(create(&s, 4, login, 0).reason, "too-many-tokens");
    assert_int_equal(
        read_device_password_load(store_view(&s), SPAN(STORE_ALICE), &s.arena, &list), 0);
    assert_int_equal(list->n_items, COUNT_MAX);
    assert_null(read_device_password_find(list, 1));
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bind_after_the_revocation_is_refused),
        cmocka_unit_test(a_login_from_before_a_revocation_makes_none),
        cmocka_unit_test(only_expired_ones_make_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
