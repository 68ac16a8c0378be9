/* SPDX-License-Identifier: Apache-2.0 */
/* Message retraction: which message is replaced, the required command level, and the search
 * limits. */
#include "tests/support/roomcase.h"

#include "base/util/cleanup.h"
#include "replication/apply/chat/apply_retraction.h"
#include "replication/read/read.h"
#include "replication/read/read_retraction.h"

#define RETRACT "<retract xmlns='urn:xmpp:message-retract:1' id='m'/>"
#define PRIVATE "<x xmlns='http://jabber.org/protocol/muc#user'/>"

static struct store store, *const s = &store;

/* Returns the index, or 0 if a retraction is refused. */
static uint64_t put(const char *from, const char *id, const char *body)
{
    Store__MessagePut m = STORE__MESSAGE_PUT__INIT;
    m.from = store_text(s, from);
    m.to = store_text(s, STORE_BOB);
    m.id = store_text(s, id);
    m.class_ = STORE__MESSAGE_CLASS__KEEP;
    m.body = (ProtobufCBinaryData){strlen(body), (uint8_t *)store_text(s, body)};
    const Store__Result result = store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, &m));
    if (result.outcome == STORE__RESULT__OUTCOME__DONE)
        return s->index;
    assert_string_equal(result.reason, "too-old");
    return 0;
}

/* Returns the number of steps. */
static size_t finish_searches(void)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    Store__RetractionStep step = STORE__RETRACTION_STEP__INIT;
    size_t count = 0;

    for (; read_retraction_next(store_view(s), &key) == 1; count++) {
        step.key = (ProtobufCBinaryData){key.size, (uint8_t *)key.data};
        assert_int_equal(
            store_apply(s, STORE_COMMAND(RETRACTION_STEP, retraction_step, &step)).outcome,
            STORE__RESULT__OUTCOME__DONE);
    }
    return count;
}

static bool is_tombstone(uint64_t index)
{
    READ_OWNED Store__MessageRow *row = NULL;
    assert_int_equal(read_message(store_view(s), index, &row), 1);
    return row->is_retracted;
}

static void fill(size_t count)
{
    for (size_t i = 0; i < count; i++)
        (void)put(STORE_ALICE "/a", "later", "x");
}

static void steps_follow_a_rename_and_take_the_corrections(void **state)
{
    (void)state;
    store_populate(s);
    (void)store_upgrade(s);
    const uint64_t same_id = put(STORE_ALICE "/a", "m", "<body>older</body>");
    const uint64_t original = put(STORE_ALICE "/a", "m", "<body>x</body>");
    fill(450);
    const uint64_t correction =
        put(STORE_ALICE "/a", "c",
            "<body>y</body><replace xmlns='urn:xmpp:message-correct:0' id='m'/>");
    (void)put(STORE_ALICE "/a", "r", RETRACT);
    assert_false(is_tombstone(original));
    (void)store_rename(s, STORE_ALICE, "alicia@demo.example");
    assert_in_range(finish_searches(), 4, 8);
    assert_true(is_tombstone(original) && is_tombstone(correction));
    assert_false(is_tombstone(same_id));
    store_close(s);
}

static void the_searches_of_a_sender_are_limited(void **state)
{
    (void)state;
    store_populate(s);
    (void)store_upgrade(s);
    fill(APPLY_RETRACTION_LOOKS_MAX + 1);
    for (size_t i = 0; i < APPLY_RETRACTION_PENDING_MAX / 2; i++) /* one for each archive */
        assert_true(put(STORE_ALICE "/a", "r", RETRACT));
    assert_false(put(STORE_ALICE "/a", "r", RETRACT));
    (void)finish_searches();
    assert_true(put(STORE_ALICE "/a", "r", RETRACT));
    store_close(s);
}

static void a_retraction_finds_its_message(void **state)
{
    static const struct {
        const char *name, *body, *by;
        size_t later_count, later_size;
        bool is_upgraded, is_retracted, is_refused;
    } rows[] = {
        {"from another device", "<body>x</body>", STORE_ALICE "/b", 0, 0, true, true, false},
        {"before level 2", "<body>x</body>", STORE_ALICE "/a", 0, 0, false, false, false},
        {"by another user", "<body>x</body>", STORE_CAROL "/a", 0, 0, true, false, false},
        {"by its occupant", PRIVATE, STORE_ALICE "/a", 0, 0, true, true, false},
        {"by another occupant", PRIVATE, STORE_ALICE "/b", 0, 0, true, false, false},
        {"the oldest within the search limit", "", STORE_ALICE "/a",
         APPLY_RETRACTION_LOOKS_MAX - 2, 1, true, true, false},
        {"many steps back", "", STORE_ALICE "/a", 700, 1, true, true, false},
        {"too old before level 2", "", STORE_ALICE "/a", APPLY_RETRACTION_LOOKS_MAX, 1, false,
         false, false},
        {"beyond the search's byte limit", "", STORE_ALICE "/a", 4, 140000, true, true, false},
    };
    static char filler[140001];
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Store__MessageRow *row = NULL;
        store_populate(s);
        if (rows[i].is_upgraded)
            (void)store_upgrade(s);
        const uint64_t index = put(STORE_ALICE "/a", "m", rows[i].body);
        memset(filler, 'x', rows[i].later_size);
        filler[rows[i].later_size] = '\0';
        for (size_t k = 0; k < rows[i].later_count; k++)
            (void)put(STORE_ALICE "/a", "later", filler);
        const bool is_refused = put(rows[i].by, "r'", RETRACT) == 0;
        (void)finish_searches();
        assert_int_equal(read_message(store_view(s), index, &row), 1);
        if (row->is_retracted != rows[i].is_retracted || is_refused != rows[i].is_refused ||
            row->is_retracted != (row->body.len > 0 && memmem(row->body.data, row->body.len,
                                                              "id='r&apos;'", 12) != NULL))
            fail_msg("%s", rows[i].name);
        store__message_row__free_unpacked(row, NULL);
        store_close(s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_retraction_finds_its_message),
        cmocka_unit_test(steps_follow_a_rename_and_take_the_corrections),
        cmocka_unit_test(the_searches_of_a_sender_are_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
