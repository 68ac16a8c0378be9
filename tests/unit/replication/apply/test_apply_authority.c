/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "replication/apply/apply_authority.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "tests/support/store.h"

#define STEP(name) STORE__AUTHORITY_PUT__STEP__##name

static uint8_t old_secret[APPLY_AUTHORITY_SECRET_SIZE] = {1};
static uint8_t new_secret[APPLY_AUTHORITY_SECRET_SIZE] = {2};

static Store__Result__Outcome take_step(struct store *s, Store__AuthorityPut__Step step,
                                        uint64_t after)
{
    const ProtobufCBinaryData secret = {sizeof(new_secret), new_secret};
    Store__AuthorityPut put = STORE__AUTHORITY_PUT__INIT;
    put.step = step;
    put.after = after;
    put.certificate = UNCONST("next certificate");
    put.key = UNCONST("next key");
    put.fingerprint = put.ticket_secret = put.dialback_secret = secret;
    return store_apply(s, STORE_COMMAND(AUTHORITY_PUT, authority_put, &put)).outcome;
}

static void each_step_has_its_turn(void **state)
{
    static const struct {
        Store__AuthorityPut__Step step;
        const char *key, *former;
    } turns[] = {{STEP(PREPARE), "key", ""},
                 {STEP(SWITCH), "next key", "certificate"},
                 {STEP(FINISH), "next key", ""},
                 {STEP(CONFIRM), "next key", ""}};
    Store__TicketKeyPut ticket = STORE__TICKET_KEY_PUT__INIT;
    Store__TicketKeyRow *keys = NULL;
    uint64_t after = 0;
    struct store s;
    (void)state;

    store_open(&s);
    (void)store_init(&s);
    (void)store_upgrade(&s);
    assert_int_equal(take_step(&s, STEP(PREPARE), 0), STORE__RESULT__OUTCOME__REFUSED);
    (void)store_authority(&s, "0123456789abcdef0123456789abcdef", "");
    ticket.secret = (ProtobufCBinaryData){sizeof(old_secret), old_secret};
    (void)store_apply(&s, STORE_COMMAND(TICKET_KEY_PUT, ticket_key_put, &ticket));
    for (size_t i = 0; i < COUNT_OF(turns); i++) {
        CLEANUP(read_node_authority_done) Store__AuthorityRow *row = NULL;
        for (size_t k = 0; k < COUNT_OF(turns); k++)
            assert_int_equal(take_step(&s, turns[k].step, after + (k == i)),
                             STORE__RESULT__OUTCOME__REFUSED);
        assert_int_equal(take_step(&s, turns[i].step, after), STORE__RESULT__OUTCOME__DONE);
        assert_int_equal(read_node_authority(store_view(&s), &row), 1);
        assert_string_equal(row->key, turns[i].key);
        assert_string_equal(row->former, turns[i].former);
        assert_int_equal(apply_authority_next_step(row), turns[(i + 1) % COUNT_OF(turns)].step);
        after = row->index;
    }
    assert_int_equal(read_ticket_key(store_view(&s), &keys), 1);
    assert_memory_equal(keys->secret.data, new_secret, sizeof(new_secret));
    assert_int_equal(keys->former.len, 0);
    store__ticket_key_row__free_unpacked(keys, NULL);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_step_has_its_turn)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
