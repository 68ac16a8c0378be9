/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_server_message.h"
#include "tests/support/roomcase.h"

static Store__Result server_send_body(struct store *s, const char *to, const char *id,
                                      const char *body)
{
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    put.is_from_server = true;
    put.from = store_text(s, STORE_ALICE); /* never the sender */
    put.to = store_text(s, to);
    put.room = store_text(s, strstr(to, "@conference.") ? to : "");
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    put.origin_id = store_text(s, id);
    put.body = store_bytes(body);
    return store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
}

static Store__Result server_send(struct store *s, const char *to, const char *id)
{
    return server_send_body(s, to, id, "<body>x</body>");
}

static void each_id_is_stored_once_for_each_recipient(void **state)
{
    (void)state;
    static const struct roomcase made[] = {ROOMCASE_MADE};
    static const struct {
        const char *to, *id;
        Store__Result__Outcome outcome;
        const char *from_or_reason;
    } rows[] = {
        {STORE_BOB, "1", STORE__RESULT__OUTCOME__DONE, "demo.example"},
        {STORE_BOB, "1", STORE__RESULT__OUTCOME__DUPLICATE, ""},
        {STORE_CAROL, "1", STORE__RESULT__OUTCOME__DONE, "demo.example"},
        {STORE_BOB, "", STORE__RESULT__OUTCOME__DONE, "demo.example"},
        {STORE_BOB, "", STORE__RESULT__OUTCOME__DONE, "demo.example"},
        {ROOMCASE_TEA, "1", STORE__RESULT__OUTCOME__DONE, ROOMCASE_TEA},
        {ROOMCASE_TEA, "1", STORE__RESULT__OUTCOME__DUPLICATE, ""},
        {"dave@demo.example", "2", STORE__RESULT__OUTCOME__REFUSED, "no-such-user"},
        {"dave@demo.example", "2", STORE__RESULT__OUTCOME__REFUSED, "no-such-user"},
        {"x@conference.demo.example", "", STORE__RESULT__OUTCOME__REFUSED, "no-such-room"},
        {STORE_BOB "/desk", "", STORE__RESULT__OUTCOME__MALFORMED, ""},
    };
    struct store s;
    roomcase_begin(&s, made, COUNT_OF(made));
    assert_int_equal(server_send(&s, STORE_BOB, "1").outcome,
                     STORE__RESULT__OUTCOME__MALFORMED);
    (void)store_upgrade(&s);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const Store__Result result = server_send(&s, rows[i].to, rows[i].id);
        Store__MessageRow *row = NULL;
        assert_int_equal(result.outcome, rows[i].outcome);
        assert_int_equal(read_message(store_view(&s), result.index, &row),
                         result.outcome == STORE__RESULT__OUTCOME__DONE);
        assert_string_equal(row ? row->from : result.reason, rows[i].from_or_reason);
        store__message_row__free_unpacked(row, NULL);
    }
    s.stamp_us += UINT64_C(3600000000);
    assert_int_equal(server_send(&s, STORE_BOB, "1").outcome,
                     STORE__RESULT__OUTCOME__DUPLICATE);
    s.stamp_us += UINT64_C(3600000000);
    assert_int_equal(server_send(&s, STORE_BOB, "1").outcome, STORE__RESULT__OUTCOME__DONE);
    store_close(&s);
}

static void a_new_text_under_a_used_id_is_stored(void **state)
{
    (void)state;
    static const struct roomcase made[] = {ROOMCASE_MADE};
    static const char *const recipients[] = {STORE_BOB, ROOMCASE_TEA};
    static const struct {
        const char *body;
        Store__Result__Outcome outcome;
    } rows[] = {
        {"<body>firing</body>", STORE__RESULT__OUTCOME__DONE},
        {"<body>resolved</body>", STORE__RESULT__OUTCOME__DONE},
        {"<body>firing</body>", STORE__RESULT__OUTCOME__DUPLICATE},
        {"<body>resolved</body>", STORE__RESULT__OUTCOME__DUPLICATE},
    };
    struct store s;
    roomcase_begin(&s, made, COUNT_OF(made));
    (void)store_upgrade(&s);
    for (size_t k = 0; k < COUNT_OF(recipients); k++)
        for (size_t i = 0; i < COUNT_OF(rows); i++)
            assert_int_equal(server_send_body(&s, recipients[k], "1", rows[i].body).outcome,
                             rows[i].outcome);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_id_is_stored_once_for_each_recipient),
        cmocka_unit_test(a_new_text_under_a_used_id_is_stored)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
