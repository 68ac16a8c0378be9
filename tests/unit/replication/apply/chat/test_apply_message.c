/* SPDX-License-Identifier: Apache-2.0 */
/* The rows that a MessagePut writes: inbox, archive and change feed, or a bounce. */
#include "tests/support/unit.h"

#include "replication/apply/chat/apply_message.h"
#include "replication/read/read_archive.h"
#include "tests/support/store.h"

enum { DONE = STORE__RESULT__OUTCOME__DONE };

static bool archive_counted(const struct read_archive_row *row, void *arg)
{
    (void)row;
    ++*(size_t *)arg;
    return true;
}

static size_t archive_size(struct store *s, const char *user)
{
    const struct read_archive_query all = {.max = 1000};
    size_t count = 0;
    bool is_complete = false;
    assert_int_equal(read_archive(store_view(s), span_text(user), &all, archive_counted, &count,
                                  &is_complete),
                     0);
    assert_true(is_complete);
    return count;
}

static void message_is_archived_on_both_sides(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_bind(&s, 'a', STORE_ALICE, "desk", true);
    const Store__Result r = store_message(
        &s,
        (struct store_message){
            .from = STORE_ALICE "/desk", .to = STORE_BOB, .session = 'a', .n = 3, .safe = 2});
    assert_int_equal(r.outcome, DONE);
    assert_int_equal(r.index, s.index);
    assert_string_equal(store_feed(&s, s.index - 1), "message:bob sent:alice");
    assert_string_equal(store_inbox(&s, STORE_BOB), "6");
    assert_string_equal(store_inbox(&s, STORE_ALICE), "");
    assert_int_equal(archive_size(&s, STORE_ALICE), 1);
    assert_int_equal(archive_size(&s, STORE_BOB), 1);

    Store__SessionRow *row = NULL;
    assert_int_equal(read_session(store_view(&s), span_text(store_id(&s, 'a')), &row), 1);
    assert_int_equal(row->durable_n, 3);
    assert_int_equal(row->safe, 2);
    store__session_row__free_unpacked(row, NULL);
    store_close(&s);
}

static const struct refusal_case {
    const char *name, *from, *to, *reason;
} refusals[] = {
    {"the recipient blocks the sender", STORE_ALICE "/desk", STORE_BOB, "blocked"},
    {"the sender blocks the recipient", STORE_ALICE "/desk", STORE_CAROL, "blocked-by-sender"},
    {"a blocked domain", STORE_ALICE "/desk", "x@spam.example/y", "blocked-by-sender"},
    {"no such user", STORE_ALICE "/desk", "nobody@demo.example", "no-such-user"},
    {"another domain", STORE_ALICE "/desk", "x@other.example", "remote-server-not-found"},
    {"the domain itself", STORE_ALICE "/desk", "demo.example", "no-such-user"},
};

static void refusal_bounces_and_stores_nothing_else(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_bind(&s, 'a', STORE_ALICE, "desk", true);
    (void)store_block(&s, STORE_BOB, STORE_ALICE);
    (void)store_block(&s, STORE_ALICE, STORE_CAROL);
    (void)store_block(&s, STORE_ALICE, "spam.example");
    for (uint64_t i = 0; i < COUNT_OF(refusals); i++) {
        const struct refusal_case *c = &refusals[i];
        const Store__Result r = store_message(
            &s, (struct store_message){
                    .from = c->from, .to = c->to, .session = 'a', .n = i + 1, .prev = i});
        if (r.outcome != STORE__RESULT__OUTCOME__REFUSED || strcmp(r.reason, c->reason) != 0)
            fail_msg("%s: %s", c->name, r.reason);
        assert_string_equal(store_feed(&s, s.index - 1), "bounce:alice");
    }
    assert_int_equal(archive_size(&s, STORE_ALICE), 0);
    assert_string_equal(store_inbox(&s, STORE_BOB), "");
    assert_string_equal(store_inbox(&s, STORE_CAROL), "");
    store_close(&s);
}

static void full_inbox_refuses_until_a_message_is_delivered(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    const struct store_message m = {.from = STORE_ALICE, .to = STORE_BOB, .is_queue = true};
    (void)store_bind(&s, 'b', STORE_BOB, "b", false);

    /* The limit is checked against the counter, so set that just below it. */
    Store__CountersRow counters = STORE__COUNTERS_ROW__INIT;
    counters.inbox_count = APPLIER_INBOX_MAX - 1;
    uint8_t bytes[32];
    const size_t size = store__counters_row__pack(&counters, bytes);
    struct strbuf key = {0};
    keyspace_text(&key, KEYSPACE_GROUP, span_text(STORE_BOB));
    struct statedb_batch *batch = statedb_batch_begin(s.db);
    statedb_put(batch, KEYSPACE_COUNTERS, strbuf_span(&key), span_of(bytes, size));
    assert_int_equal(statedb_batch_commit(batch, ++s.index, 1), 0);
    strbuf_done(&key);

    const Store__Result last = store_message(&s, m);
    assert_int_equal(last.outcome, DONE);
    assert_string_equal(store_message(&s, m).reason, "over-quota");
    (void)store_progress(&s, 'b', 1, -1, last.index, 0);
    assert_int_equal(store_message(&s, m).outcome, DONE);
    store_close(&s);
}

/* Sends a message to Bob with an inbox limit of two. Returns its index, or 0 if it is
 * refused. */
static uint64_t message_of_two(struct store *s)
{
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    put.from = store_text(s, STORE_ALICE "/a");
    put.to = store_text(s, STORE_BOB);
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    put.inbox_max = 2;
    const Store__Result r = store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
    if ((int)r.outcome == DONE)
        return r.index;
    assert_int_equal(r.outcome, STORE__RESULT__OUTCOME__REFUSED);
    assert_string_equal(r.reason, "over-quota");
    return 0;
}

static void the_command_sets_the_inbox_limit(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    for (int i = 0; i < 3; i++)
        assert_int_equal(message_of_two(&s) != 0, i < 2);
    store_close(&s);
}

/* Messages already sent to a session do not count towards the limit, even if unacknowledged. */
static void only_unsent_messages_fill_the_inbox(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_bind(&s, 'b', STORE_BOB, "b", true);
    (void)store_bind(&s, 'c', STORE_BOB, "c", true);
    uint64_t seq = 0;
    for (int i = 0; i < 100; i++) {
        const uint64_t index = message_of_two(&s);
        assert_true(index > 0);
        (void)store_mark(&s, 'b', 1, ++seq, index);
        (void)store_mark(&s, 'c', 1, seq, index); /* marked twice, counted once */
    }
    assert_true(message_of_two(&s) > 0);
    assert_true(message_of_two(&s) > 0);
    assert_int_equal(message_of_two(&s), 0);
    (void)store_progress(&s, 'b', 1, (int)seq, 0, 0);
    (void)store_progress(&s, 'c', 1, (int)seq, 0, 0);
    assert_int_equal(message_of_two(&s), 0);
    store_close(&s);
}

/* A sender with many bounces gets each of them, and can still receive messages. */
static void bounces_do_not_fill_the_inbox(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_bind(&s, 'a', STORE_ALICE, "desk", true);
    struct statedb_batch *batch = s.batch = statedb_batch_begin(s.db);
    for (uint64_t n = 1; n <= APPLIER_INBOX_MAX + 1; n++) {
        (void)store_message(&s, (struct store_message){.from = STORE_ALICE "/desk",
                                                       .to = "nobody@demo.example",
                                                       .session = 'a',
                                                       .n = n,
                                                       .prev = n - 1});
        arena_reset(&s.arena);
    }
    s.batch = NULL;
    assert_int_equal(statedb_batch_commit(batch, s.index, 1), 0);
    assert_string_equal(store_feed(&s, s.index - 1), "bounce:alice");
    assert_int_equal(
        store_message(&s, (struct store_message){.from = STORE_BOB, .to = STORE_ALICE}).outcome,
        DONE);
    Store__UserRow *row = NULL;
    assert_int_equal(read_user(store_view(&s), span_text(STORE_ALICE), &row), 1);
    assert_int_equal(row->inbox_count, 1);
    store__user_row__free_unpacked(row, NULL);
    store_close(&s);
}

static void a_queued_message_is_deleted_on_delivery(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_bind(&s, 'b', STORE_BOB, "b", false);
    const uint64_t queued =
        store_message(
            &s, (struct store_message){.from = STORE_ALICE, .to = STORE_BOB, .is_queue = true})
            .index;
    const uint64_t kept =
        store_message(&s, (struct store_message){.from = STORE_ALICE, .to = STORE_BOB}).index;
    assert_int_equal(archive_size(&s, STORE_BOB), 1);
    (void)store_progress(&s, 'b', 1, -1, queued, 0);
    (void)store_progress(&s, 'b', 1, -1, kept, 0);
    Store__MessageRow *m = NULL;
    assert_int_equal(read_message(store_view(&s), queued, &m), 0);
    assert_int_equal(read_message(store_view(&s), kept, &m), 1);
    store__message_row__free_unpacked(m, NULL);
    store_close(&s);
}

/* One client has received and acknowledged the early copy. The message is not archived, but is
 * still stored for delivery to other sessions. */
static void an_early_message_is_stored_until_it_is_delivered(void **state)
{
    (void)state;
    struct store s;
    Store__SendMark had = STORE__SEND_MARK__INIT;
    store_populate(&s);
    (void)store_bind(&s, 'b', STORE_BOB, "b", true);
    (void)store_progress(&s, 'b', 1, 5, 0, 0);
    had.session_id = store_bytes(store_id(&s, 'b'));
    had.epoch = 1;
    had.seq = 5;
    (void)store_message(
        &s, (struct store_message){
                .from = STORE_ALICE, .to = STORE_BOB, .is_queue = true, .early = &had});
    Store__MessageRow *row = NULL;
    assert_int_equal(read_message(store_view(&s), s.index, &row), 1);
    assert_int_equal(row->n_early, 1);
    store__message_row__free_unpacked(row, NULL);
    assert_string_equal(store_feed(&s, s.index - 1), "message:bob sent:alice");
    (void)store_progress(&s, 'b', 1, -1, s.index, 0);
    assert_string_equal(store_inbox(&s, STORE_BOB), "");
    store_close(&s);
}

/* The session moves twice before the message is committed. The copy counts as received
 * according to the h with which the client left the sending node, not that of later nodes. */
static void early_copy_is_recognized_after_two_takeovers(void **state)
{
    (void)state;
    static const struct {
        uint64_t epoch, seq;
        bool had;
    } cases[] = {{1, 5, true}, {1, 6, false}, {2, 8, true}, {2, 9, false}, {3, 9, false}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct store s;
        Store__SendMark early = STORE__SEND_MARK__INIT;
        Store__MessageRow *row = NULL;
        store_populate(&s);
        (void)store_bind(&s, 'b', STORE_BOB, "b", true);
        (void)store_resume(&s, 'b', STORE_BOB, 1, 5);
        (void)store_resume(&s, 'b', STORE_BOB, 2, 8);
        early.session_id = store_bytes(store_id(&s, 'b'));
        early.epoch = cases[i].epoch;
        early.seq = cases[i].seq;
        (void)store_message(
            &s, (struct store_message){.from = STORE_ALICE, .to = STORE_BOB, .early = &early});
        assert_int_equal(read_message(store_view(&s), s.index, &row), 1);
        if ((row->n_early == 1) != cases[i].had)
            fail_msg("stanza %d of epoch %d", (int)cases[i].seq, (int)cases[i].epoch);
        store__message_row__free_unpacked(row, NULL);
        store_close(&s);
    }
}

static void message_to_oneself_is_archived_once(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_message(&s,
                        (struct store_message){.from = STORE_ALICE "/a", .to = STORE_ALICE});
    assert_int_equal(archive_size(&s, STORE_ALICE), 1);
    assert_string_equal(store_inbox(&s, STORE_ALICE), "5");
    assert_string_equal(store_feed(&s, 4), "message:alice sent:alice");
    struct strbuf out = {0};
    assert_int_equal(
        read_feed_of(store_view(&s), span_text(STORE_ALICE), 0, store_feed_word, &out), 0);
    assert_string_equal(out.data, "message:alice sent:alice");
    strbuf_done(&out);
    store_close(&s);
}

/* Sends a message to a component, archived for the sender or not at all. */
static uint64_t message_outside(struct store *s, bool is_archived)
{
    return store_message(s, (struct store_message){.from = STORE_ALICE "/desk",
                                                   .to = "x@gate.example/y",
                                                   .is_queue = !is_archived})
        .index;
}

static bool message_exists(struct store *s, uint64_t index)
{
    Store__MessageRow *row = NULL;
    const int rc = read_message(store_view(s), index, &row);
    if (row)
        store__message_row__free_unpacked(row, NULL);
    return rc == 1;
}

static void a_component_has_an_inbox_until_it_acknowledges(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    store_component(&s, "gate.example");
    const uint64_t first = message_outside(&s, true);
    assert_string_equal(store_feed(&s, s.index - 1), "message:x sent:alice");
    const uint64_t second = message_outside(&s, false), third = message_outside(&s, false);
    assert_int_equal(archive_size(&s, STORE_ALICE), 1);
    (void)store_taken(&s, "gate.example", second);
    assert_true(message_exists(&s, first) && !message_exists(&s, second));
    char rest[24];
    (void)snprintf(rest, sizeof(rest), "%llu", (unsigned long long)third);
    assert_string_equal(store_inbox(&s, "gate.example"), rest);

    /* removing the component clears its inbox */
    Store__SettingSet gone = STORE__SETTING_SET__INIT;
    gone.name = store_text(&s, ROUTING_SETTING "gate.example");
    (void)store_apply(&s, STORE_COMMAND(SETTING_SET, setting_set, &gone));
    assert_false(message_exists(&s, third));
    store_close(&s);
}

/* Messages between components are not stored. */
static void messages_between_components_are_refused(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    store_component(&s, "gate.example");
    assert_string_equal(store_message(&s, (struct store_message){.from = "x@gate.example",
                                                                 .to = "y@gate.example"})
                            .reason,
                        "remote-server-not-found");
    store_close(&s);
}

static void the_sender_must_own_the_session(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_bind(&s, 'a', STORE_ALICE, "desk", true);
    const Store__Result r = store_message(
        &s,
        (struct store_message){.from = STORE_BOB, .to = STORE_CAROL, .session = 'a', .n = 1});
    assert_int_equal(r.outcome, STORE__RESULT__OUTCOME__MALFORMED);
    assert_string_equal(store_inbox(&s, STORE_CAROL), "");
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(message_is_archived_on_both_sides),
        cmocka_unit_test(refusal_bounces_and_stores_nothing_else),
        cmocka_unit_test(full_inbox_refuses_until_a_message_is_delivered),
        cmocka_unit_test(the_command_sets_the_inbox_limit),
        cmocka_unit_test(only_unsent_messages_fill_the_inbox),
        cmocka_unit_test(bounces_do_not_fill_the_inbox),
        cmocka_unit_test(a_queued_message_is_deleted_on_delivery),
        cmocka_unit_test(an_early_message_is_stored_until_it_is_delivered),
        cmocka_unit_test(early_copy_is_recognized_after_two_takeovers),
        cmocka_unit_test(message_to_oneself_is_archived_once),
        cmocka_unit_test(a_component_has_an_inbox_until_it_acknowledges),
        cmocka_unit_test(messages_between_components_are_refused),
        cmocka_unit_test(the_sender_must_own_the_session),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
