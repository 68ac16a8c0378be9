/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "base/util/cleanup.h"
#include "cluster/services/login/login_record.h"

static uint64_t now_us;

static bool add(struct login_record *record, const char *account, const char *name,
                unsigned host, enum login_reason reason)
{
    const struct login_record_entry entry = {.time_us = ++now_us,
                                             .reason = reason,
                                             .address = {[10] = 0xff,
                                                         0xff,
                                                         10,
                                                         (uint8_t)(host >> 16U),
                                                         (uint8_t)(host >> 8U),
                                                         (uint8_t)host},
                                             .protocol = "xmpp",
                                             .mechanism = "PLAIN",
                                             .name = name,
                                             .account = account};
    return login_record_add(record, &entry, 10);
}

static size_t count(const struct login_record *record, struct login_record_query query)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct login_record_entry *found = NULL;
    query.max = (size_t)2 * LOGIN_RECORD_KNOWN_MAX;
    const size_t size = login_record_find(record, &query, &arena, &found);
    for (size_t i = 1; i < size; i++)
        assert_true(found[i - 1].time_us > found[i].time_us);
    return size;
}

static void repeats_are_counted(void **state)
{
    CLEANUP(login_record_done) struct login_record record = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    struct login_record_entry *found = NULL;
    (void)state;
    for (unsigned i = 0; i < 25; i++)
        assert_int_equal(add(&record, "a@x", "a", 1, LOGIN_REASON_NONE), i % 10 == 0);
    assert_int_equal(
        login_record_find(&record, &(struct login_record_query){.max = 9}, &arena, &found), 1);
    assert_int_equal(found->count, 25);
    assert_int_equal(found->time_us - found->first_us, 24);
}

static void a_flood_evicts_only_its_own_kind(void **state)
{
    CLEANUP(login_record_done) struct login_record record = {0};
    char name[32];
    (void)state;
    (void)add(&record, "a@x", "a", 1, LOGIN_REASON_WRONG_PASSWORD);
    (void)add(&record, "b@x", "b", 1, LOGIN_REASON_NONE);
    (void)add(&record, "", "typo", 1, LOGIN_REASON_UNKNOWN_USER);
    for (unsigned i = 0; i < 2 * LOGIN_RECORD_UNKNOWN_MAX; i++) {
        (void)snprintf(name, sizeof(name), "guess%u", i);
        (void)add(&record, "b@x", "b", i, LOGIN_REASON_WRONG_PASSWORD);
        (void)add(&record, "", name, 2, LOGIN_REASON_UNKNOWN_USER);
    }
    assert_int_equal(count(&record, (struct login_record_query){.account = "b@x"}),
                     LOGIN_RECORD_ACCOUNT_MAX + 1);
    assert_int_equal(count(&record, (struct login_record_query){.text = "GUESS"}),
                     LOGIN_RECORD_ADDRESS_MAX);
    assert_int_equal(count(&record, (struct login_record_query){.text = "typo"}), 1);
    for (unsigned i = 0; i < 2 * LOGIN_RECORD_UNKNOWN_MAX; i++)
        (void)add(&record, "", "guess", i, LOGIN_REASON_UNKNOWN_USER);
    assert_int_equal(count(&record, (struct login_record_query){.text = "guess"}),
                     LOGIN_RECORD_UNKNOWN_MAX);
    for (unsigned i = 0; i < LOGIN_RECORD_KNOWN_MAX + 10; i++) {
        (void)snprintf(name, sizeof(name), "user%u@x", i);
        (void)add(&record, name, "", 1, LOGIN_REASON_NONE);
    }
    assert_int_equal(count(&record, (struct login_record_query){.text = "user"}),
                     LOGIN_RECORD_KNOWN_MAX);
    assert_int_equal(count(&record, (struct login_record_query){.account = "a@x"}), 1);
}

static void queries_select(void **state)
{
    CLEANUP(login_record_done) struct login_record record = {0};
    static const char *const names[] = {"", "ann@mail"};
    struct cidr network;
    (void)state;
    (void)add(&record, "a@x", "a", 1, LOGIN_REASON_NONE);
    (void)add(&record, "", "Ann@Mail", 2, LOGIN_REASON_UNKNOWN_USER);
    (void)add(&record, "", "", 2, LOGIN_REASON_TOKEN_INVALID);
    (void)add(&record, "b@x", "b", 300, LOGIN_REASON_DISABLED);
    assert_int_equal(cidr_parse(SPAN("10.0.0.0/24"), &network), 0);
    assert_int_equal(count(&record, (struct login_record_query){.network = &network}), 3);
    assert_int_equal(count(&record, (struct login_record_query){.is_failed_only = true}), 3);
    assert_int_equal(
        count(&record,
              (struct login_record_query){.account = "a@x", .names = names, .name_count = 2}),
        2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(repeats_are_counted),
                                       cmocka_unit_test(a_flood_evicts_only_its_own_kind),
                                       cmocka_unit_test(queries_select)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
