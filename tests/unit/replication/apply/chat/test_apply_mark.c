/* SPDX-License-Identifier: Apache-2.0 */
/* Send marks: which messages an acknowledged h removes from the inbox, especially at the
 * boundaries of the rows that store the marks. */
#include "tests/support/unit.h"

#include "replication/apply/chat/apply_mark.h"
#include "tests/support/store.h"

#define CHUNK ((uint64_t)KEYSPACE_MARKS_CHUNK)

static bool mark_word(uint64_t seq, uint64_t message, void *arg)
{
    strbuf_printf(arg, "%s%llu:%llu", ((struct strbuf *)arg)->size ? " " : "",
                  (unsigned long long)seq, (unsigned long long)message);
    return true;
}

/* Formats the marks of session 'b' as "seq:message", such as "1:7 2:8". */
static const char *marks_of(struct store *s)
{
    struct strbuf out = {0};
    assert_int_equal(read_marks(store_view(s), span_text(store_id(s, 'b')), mark_word, &out),
                     0);
    const char *text = arena_copy(&s->arena, strbuf_span(&out)).ptr;
    strbuf_done(&out);
    return text ? text : "";
}

static size_t mark_rows(const struct store *s)
{
    struct statedb_scan *scan = NULL;
    struct span key, value;
    size_t count = 0;
    assert_int_equal(
        statedb_scan_open(store_view(s), KEYSPACE_MARKS, SPAN(""), SPAN_NONE, false, &scan), 0);
    while (statedb_scan_next(scan, &key, &value))
        count++;
    assert_int_equal(statedb_scan_close(scan), 0);
    return count;
}

/* Binds bob's session 'b' (entry 5) and sends him messages at entries 6, 7, ... */
static void setup_marks(struct store *s, unsigned messages)
{
    store_populate(s);
    (void)store_bind(s, 'b', STORE_BOB, "b", true);
    for (unsigned i = 0; i < messages; i++)
        (void)store_message(s, (struct store_message){.from = STORE_ALICE, .to = STORE_BOB});
}

static uint64_t mark_position(struct store *s)
{
    Store__SessionRow *row = NULL;
    assert_int_equal(read_session(store_view(s), span_text(store_id(s, 'b')), &row), 1);
    const uint64_t position = row->position;
    store__session_row__free_unpacked(row, NULL);
    return position;
}

/* Marks the messages 6, 7 and 8 with these sequence numbers, then acknowledges h. */
static const struct take_case {
    const char *name;
    uint64_t seqs[3];
    uint64_t h;
    const char *inbox;
    uint64_t position; /* 5: the index of the bind */
} takes[] = {
    {"before all", {2, 3, 4}, 1, "6 7 8", 5},
    {"the first", {2, 3, 4}, 2, "7 8", 6},
    {"between", {2, 9, 12}, 11, "8", 7},
    {"all", {1, 2, 3}, 3, "", 8},
    {"beyond all", {1, 2, 3}, 9, "", 8},
    {"the end of a row", {CHUNK - 1, CHUNK, CHUNK + 1}, CHUNK - 1, "7 8", 6},
    {"the start of the next row", {CHUNK - 1, CHUNK, CHUNK + 1}, CHUNK, "8", 7},
    {"missing rows in between", {1, 3 * CHUNK, 5 * CHUNK}, 4 * CHUNK, "8", 7},
    {"many rows at once", {1, 30 * CHUNK, 50 * CHUNK + 1}, 50 * CHUNK, "8", 7},
    {"marks out of order", {9, 2, 5}, 5, "6", 8},
};

static void h_removes_the_messages_that_it_covers(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(takes); i++) {
        const struct take_case *c = &takes[i];
        struct store s;
        setup_marks(&s, 3);
        for (uint64_t k = 0; k < 3; k++)
            (void)store_mark(&s, 'b', 1, c->seqs[k], 6 + k);
        (void)store_progress(&s, 'b', 1, (int)c->h, 0, 0);
        if (strcmp(store_inbox(&s, STORE_BOB), c->inbox) != 0 ||
            mark_position(&s) != c->position)
            fail_msg("%s: inbox %s, position %d", c->name, store_inbox(&s, STORE_BOB),
                     (int)mark_position(&s));
        (void)store_progress(&s, 'b', 1, 60 * KEYSPACE_MARKS_CHUNK, 0, 0);
        assert_string_equal(store_inbox(&s, STORE_BOB), "");
        assert_string_equal(marks_of(&s), "");
        assert_int_equal(mark_rows(&s), 0); /* completed rows are deleted */
        store_close(&s);
    }
}

static void marks_are_read_in_order(void **state)
{
    (void)state;
    struct store s;
    setup_marks(&s, 4);
    (void)store_mark(&s, 'b', 1, 3, 6);
    (void)store_mark(&s, 'b', 1, CHUNK, 7);
    (void)store_mark(&s, 'b', 1, 1, 8);
    assert_string_equal(marks_of(&s), "1:8 3:6 64:7");
    (void)store_mark(&s, 'b', 1, 3, 9); /* replaces the earlier mark */
    assert_string_equal(marks_of(&s), "1:8 3:9 64:7");
    assert_int_equal(mark_rows(&s), 2);
    (void)store_progress(&s, 'b', 1, 2, 0, 0);
    assert_string_equal(marks_of(&s), "3:9 64:7");
    store_close(&s);
}

/* Message 6 is older, and the client has not received it yet. */
static void early_copy_does_not_skip_older_messages(void **state)
{
    (void)state;
    struct store s;
    Store__SendMark sent = STORE__SEND_MARK__INIT;
    Store__MessageRow *row = NULL;
    setup_marks(&s, 1);
    sent.session_id = store_bytes(store_id(&s, 'b'));
    sent.epoch = 1;
    sent.seq = 3;
    (void)store_message(
        &s, (struct store_message){.from = STORE_ALICE, .to = STORE_BOB, .early = &sent});
    assert_string_equal(marks_of(&s), "3:7");
    (void)store_progress(&s, 'b', 1, 3, 0, 0);
    assert_string_equal(store_inbox(&s, STORE_BOB), "6");
    assert_int_equal(mark_position(&s), 5);
    assert_int_equal(read_message(store_view(&s), 7, &row), 1);
    assert_int_equal(row->n_early, 1); /* so a new node does not resend it */
    store__message_row__free_unpacked(row, NULL);
    store_close(&s);
}

static void marks_are_stored_64_to_a_row(void **state)
{
    (void)state;
    enum { MARKS = 1000 };
    struct store s;
    Store__SendMark marks[MARKS], *list[MARKS];
    Store__SendMarks c = STORE__SEND_MARKS__INIT;
    setup_marks(&s, 1);
    (void)store_bind(&s, 'a', STORE_BOB, "a", true);
    for (unsigned i = 0; i < MARKS; i++) { /* alternate between the sessions */
        list[i] = &marks[i];
        store__send_mark__init(&marks[i]);
        marks[i].session_id = store_bytes(store_id(&s, i % 2 ? 'a' : 'b'));
        marks[i].epoch = 1;
        marks[i].seq = 1 + i / 2;
        marks[i].message = 6;
    }
    c.marks = list;
    c.n_marks = MARKS;
    const Store__Result r = store_apply(&s, STORE_COMMAND(SEND_MARKS, send_marks, &c));
    for (size_t i = 0; i < MARKS; i++)
        assert_int_equal(r.rows[i], STORE__RESULT__OUTCOME__DONE);
    assert_int_equal(mark_rows(&s), 2 * (1 + MARKS / 2 / CHUNK));
    (void)store_progress(&s, 'a', 1, MARKS / 2, 0, 0);
    assert_string_equal(store_inbox(&s, STORE_BOB), "");
    assert_true(strncmp(marks_of(&s), "1:6 2:6", 7) == 0); /* the other session's marks stay */
    (void)store_end(&s, 'b', 1, 0, false);
    assert_string_equal(marks_of(&s), "");
    store_close(&s);
}

/* Writes a mark in the old format, one row per mark. */
static void put_old_mark(struct store *s, uint64_t seq, uint64_t message)
{
    uint8_t bytes[16];
    struct strbuf key = {0};
    Store__MarkRow row = STORE__MARK_ROW__INIT;
    row.message = message;
    keyspace_mark(&key, KEYSPACE_GROUP, span_text(store_id(s, 'b')), seq);
    struct statedb_batch *batch = statedb_batch_begin(s->db);
    statedb_put(batch, KEYSPACE_MARKS, strbuf_span(&key),
                span_of(bytes, store__mark_row__pack(&row, bytes)));
    assert_int_equal(statedb_batch_commit(batch, ++s->index, 1), 0);
    strbuf_done(&key);
}

static void make_session_old(struct store *s)
{
    uint8_t bytes[256];
    struct strbuf key = {0};
    Store__SessionRow *row = NULL;
    assert_int_equal(read_session(store_view(s), span_text(store_id(s, 'b')), &row), 1);
    row->has_mark_rows = false;
    keyspace_session(&key, KEYSPACE_GROUP, span_text(store_id(s, 'b')));
    struct statedb_batch *batch = statedb_batch_begin(s->db);
    statedb_put(batch, KEYSPACE_SESSIONS, strbuf_span(&key),
                span_of(bytes, store__session_row__pack(row, bytes)));
    assert_int_equal(statedb_batch_commit(batch, ++s->index, 1), 0);
    store__session_row__free_unpacked(row, NULL);
    strbuf_done(&key);
}

static void marks_in_the_old_format_are_acknowledged(void **state)
{
    (void)state;
    for (int is_resumed = 0; is_resumed < 2; is_resumed++) {
        struct store s;
        setup_marks(&s, 5);
        make_session_old(&s);
        put_old_mark(&s, CHUNK - 1, 6);
        put_old_mark(&s, CHUNK, 7);
        put_old_mark(&s, CHUNK + 1, 8);
        (void)store_mark(&s, 'b', 1, CHUNK + 2, 9); /* shares the row of mark 64 */
        (void)store_mark(&s, 'b', 1, CHUNK + 3, 10);
        assert_string_equal(marks_of(&s), "63:6 64:7 66:9 67:10 65:8");
        if (is_resumed)
            (void)store_resume(&s, 'b', STORE_BOB, 1, CHUNK + 2);
        else
            (void)store_progress(&s, 'b', 1, (int)CHUNK + 2, 0, 0);
        assert_string_equal(store_inbox(&s, STORE_BOB), "10");
        assert_int_equal(mark_position(&s), 9);
        assert_string_equal(marks_of(&s), is_resumed ? "" : "67:10");
        store_close(&s);
    }
}

/* Steps on stanza 1 of bob's session. r: a message with a reserved mark; o: the same from
 * another epoch; c: a cancellation; m: a normal mark for message 6. Then h = 1 is
 * acknowledged. */
static const struct reserve_case {
    const char *name, *steps, *marks, *inbox;
    bool is_in_order;
    uint64_t position; /* 5: the index of the bind */
} reserves[] = {
    {"in order", "r", "1:8", "6", true, 8},
    {"perhaps ahead of older messages", "r", "1:8", "6", false, 5},
    {"cancelled afterwards", "rc", "", "6 8", true, 5},
    {"cancelled before", "cr", "", "6 9", true, 5},
    {"of another epoch", "o", "", "6 8", true, 5},
    {"the sequence number is in use", "mr", "1:6", "9", true, 6},
    {"a normal mark follows the cancellation", "rcm", "1:6", "8", false, 6},
    {"a normal mark is not cancelled", "mc", "1:6", "", true, 6},
};

static void reserve_step(struct store *s, char step)
{
    Store__SendMark m = STORE__SEND_MARK__INIT, *marks[] = {&m};
    Store__SendMarks cancel = STORE__SEND_MARKS__INIT;
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    m.session_id = store_bytes(store_id(s, 'b'));
    m.epoch = step == 'o' ? 2 : 1;
    m.seq = 1;
    m.is_reserved = true;
    cancel.marks = put.early = marks;
    cancel.n_marks = put.n_early = 1;
    put.from = store_text(s, STORE_ALICE);
    put.to = store_text(s, STORE_BOB);
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    const Store__Result r = step == 'm' ? store_mark(s, 'b', 1, 1, 6)
                            : step == 'c'
                                ? store_apply(s, STORE_COMMAND(SEND_MARKS, send_marks, &cancel))
                                : store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
    assert_int_equal(r.outcome, STORE__RESULT__OUTCOME__DONE);
}

static void reserved_marks(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(reserves); i++) {
        const struct reserve_case *c = &reserves[i];
        Store__SessionProgress p = STORE__SESSION_PROGRESS__INIT, *sessions[] = {&p};
        Store__Progress progress = STORE__PROGRESS__INIT;
        struct store s;
        setup_marks(&s, 1);
        store_upgrade(&s);
        for (const char *step = c->steps; *step; step++)
            reserve_step(&s, *step);
        const char *marks = marks_of(&s);
        p.session_id = store_bytes(store_id(&s, 'b'));
        p.epoch = p.client_h = 1;
        p.has_client_h = true;
        p.is_in_order = c->is_in_order;
        progress.sessions = sessions;
        progress.n_sessions = 1;
        (void)store_apply(&s, STORE_COMMAND(PROGRESS, progress, &progress));
        if (strcmp(marks, c->marks) != 0 || strcmp(store_inbox(&s, STORE_BOB), c->inbox) != 0 ||
            mark_position(&s) != c->position)
            fail_msg("%s: marks %s, inbox %s, position %d", c->name, marks,
                     store_inbox(&s, STORE_BOB), (int)mark_position(&s));
        store_close(&s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(h_removes_the_messages_that_it_covers),
        cmocka_unit_test(marks_are_read_in_order),
        cmocka_unit_test(reserved_marks),
        cmocka_unit_test(early_copy_does_not_skip_older_messages),
        cmocka_unit_test(marks_are_stored_64_to_a_row),
        cmocka_unit_test(marks_in_the_old_format_are_acknowledged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
