/* SPDX-License-Identifier: Apache-2.0 */
/* Deduplication of messages that a client resends after a failed resume: which originals are
 * recognized, and which session owns their IDs. */
#include "tests/support/unit.h"

#include "replication/apply/chat/apply_dedupe.h"
#include "tests/support/store.h"

enum { DONE = STORE__RESULT__OUTCOME__DONE, DUPLICATE = STORE__RESULT__OUTCOME__DUPLICATE };

/* Sends a message from alice to bob as stanza n of a session, with the given origin ID. */
static Store__Result send_copy(struct store *s, char session, uint64_t n, const char *origin_id)
{
    return store_message(s, (struct store_message){.from = STORE_ALICE "/a",
                                                   .to = STORE_BOB,
                                                   .session = session,
                                                   .n = n,
                                                   .prev = n - 1,
                                                   .origin_id = origin_id});
}

static size_t id_rows(const struct store *s)
{
    struct statedb_scan *scan = NULL;
    struct span key, value;
    size_t count = 0;
    assert_int_equal(statedb_scan_open(store_view(s), KEYSPACE_ORIGIN_IDS, SPAN(""), SPAN_NONE,
                                       false, &scan),
                     0);
    while (statedb_scan_next(scan, &key, &value))
        count++;
    assert_int_equal(statedb_scan_close(scan), 0);
    return count;
}

static void never_archive(struct store *s, const char *user)
{
    Store__ArchivePrefs prefs = STORE__ARCHIVE_PREFS__INIT;
    Store__ArchivePrefsSet c = STORE__ARCHIVE_PREFS_SET__INIT;
    prefs.default_mode = STORE__ARCHIVE_PREFS__DEFAULT__NEVER;
    c.user = store_text(s, user);
    c.prefs = &prefs;
    assert_int_equal(
        store_apply(s, STORE_COMMAND(ARCHIVE_PREFS_SET, archive_prefs_set, &c)).outcome, DONE);
}

/* IDs of messages in the sender's archive are recorded when the resume fails. All others are
 * recorded at once, because the message may be deleted by then. */
static void a_duplicate_is_detected_wherever_the_original_went(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        bool is_queue, has_no_archive, is_delivered;
        size_t rows_at_once;
    } cases[] = {
        {"archived", false, false, false, 0},
        {"archived and delivered", false, false, true, 0},
        {"only queued", true, false, false, 1},
        {"only queued, delivered and deleted", true, false, true, 1},
        {"the sender keeps no archive", false, true, false, 1},
        {"the sender keeps no archive, delivered", false, true, true, 1},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct store s;
        store_populate(&s);
        if (cases[i].has_no_archive)
            never_archive(&s, STORE_ALICE);
        (void)store_bind(&s, 'a', STORE_ALICE, "a", true);
        (void)store_bind(&s, 'b', STORE_BOB, "b", false);
        struct store_message m = {.from = STORE_ALICE "/a",
                                  .to = STORE_BOB,
                                  .session = 'a',
                                  .n = 1,
                                  .origin_id = "1",
                                  .is_queue = cases[i].is_queue};
        const Store__Result first = store_message(&s, m);
        if (cases[i].is_delivered)
            (void)store_progress(&s, 'b', 1, -1, first.index, 0);
        const size_t rows_at_once = id_rows(&s);
        (void)store_end(&s, 'a', 1, 0, true);
        (void)store_bind(&s, 'A', STORE_ALICE, "a", true);
        m.session = 'A';
        if ((int)store_message(&s, m).outcome != DUPLICATE || id_rows(&s) != 1 ||
            rows_at_once != cases[i].rows_at_once)
            fail_msg("%s: %zu rows, then %zu", cases[i].name, rows_at_once, id_rows(&s));
        store_close(&s);
    }
}

/* Another device may use the same IDs. Its resume has not failed, so its IDs are not
 * recorded. */
static void other_sessions_of_the_user_are_unaffected(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_bind(&s, 'a', STORE_ALICE, "a", true);
    (void)store_bind(&s, 'o', STORE_ALICE, "other", true);
    assert_int_equal(send_copy(&s, 'a', 1, "1").outcome, DONE);
    assert_int_equal(send_copy(&s, 'o', 1, "2").outcome, DONE);
    (void)store_message(
        &s, (struct store_message){.from = STORE_BOB, .to = STORE_ALICE, .origin_id = "3"});
    (void)store_end(&s, 'a', 1, 0, true);
    assert_int_equal(id_rows(&s), 1);
    (void)store_bind(&s, 'A', STORE_ALICE, "a", true);
    assert_int_equal(send_copy(&s, 'A', 1, "2").outcome, DONE);
    assert_int_equal(send_copy(&s, 'A', 2, "1").outcome, DUPLICATE);
    store_close(&s);
}

/* The second session resends, sends more and then fails too. An ID that has passed to the
 * second session stays there, even if the first failure is applied again. */
static void two_failures_in_a_row(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_bind(&s, 'a', STORE_ALICE, "a", true);
    assert_int_equal(send_copy(&s, 'a', 1, "1").outcome, DONE);
    assert_int_equal(send_copy(&s, 'a', 2, "2").outcome, DONE);
    (void)store_end(&s, 'a', 1, 0, true);

    (void)store_bind(&s, 'A', STORE_ALICE, "a", true);
    assert_int_equal(send_copy(&s, 'A', 1, "1").outcome, DUPLICATE);
    assert_int_equal(send_copy(&s, 'A', 2, "3").outcome, DONE);
    assert_int_equal(store_end(&s, 'a', 1, 0, true).outcome, DONE);
    assert_int_equal(send_copy(&s, 'A', 3, "1").outcome, DONE); /* owns the ID: a new message */
    (void)store_end(&s, 'A', 1, 0, true);

    (void)store_bind(&s, 'x', STORE_ALICE, "a", true);
    assert_int_equal(send_copy(&s, 'x', 1, "1").outcome, DUPLICATE);
    assert_int_equal(send_copy(&s, 'x', 2, "2").outcome, DUPLICATE); /* ID of session 'a' */
    assert_int_equal(send_copy(&s, 'x', 3, "3").outcome, DUPLICATE);
    assert_int_equal(send_copy(&s, 'x', 4, "4").outcome, DONE);
    store_close(&s);
}

/* A failed resume records at most APPLY_DEDUPE_LOOKS_MAX IDs, so the oldest message is not
 * recognized. */
static void a_failed_resume_records_only_the_newest_ids(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_bind(&s, 'a', STORE_ALICE, "a", true);
    struct statedb_batch *batch = s.batch = statedb_batch_begin(s.db);
    for (uint64_t n = 1; n <= APPLY_DEDUPE_LOOKS_MAX + 1; n++) {
        char id[16];
        (void)snprintf(id, sizeof(id), "%u", (unsigned)n);
        assert_int_equal(send_copy(&s, 'a', n, id).outcome, DONE);
        arena_reset(&s.arena);
    }
    (void)store_end(&s, 'a', 1, 0, true);
    assert_int_equal(id_rows(&s), APPLY_DEDUPE_LOOKS_MAX);
    (void)store_bind(&s, 'A', STORE_ALICE, "a", true);
    assert_int_equal(send_copy(&s, 'A', 1, "1").outcome, DONE);
    assert_int_equal(send_copy(&s, 'A', 2, "2").outcome, DUPLICATE);
    s.batch = NULL;
    assert_int_equal(statedb_batch_commit(batch, s.index, 1), 0);
    store_close(&s);
}

/* ---- Content ----------------------------------------------------------------------------- */

#define FIRST   "<body>first</body>"
#define SECOND  "<body>second</body>"
#define DELAY   "<delay xmlns='urn:xmpp:delay' stamp='2026-01-01T00:00:00Z'/>"
#define RETRACT "<retract xmlns='urn:xmpp:message-retract:1' id='1'/>"

struct text {
    char session;
    uint64_t n;
    const char *body;
    const char *id; /* NULL: "1" */
    bool is_queue;
};

static int send_text(struct store *s, struct text t)
{
    return (int)store_message(s, (struct store_message){.from = STORE_ALICE "/a",
                                                        .to = STORE_BOB,
                                                        .session = t.session,
                                                        .n = t.n,
                                                        .prev = t.n - 1,
                                                        .origin_id = t.id ? t.id : "1",
                                                        .body = t.body,
                                                        .is_queue = t.is_queue})
        .outcome;
}

/* Opens a store at the current level, in which alice has the session 'a'. */
static void open_current(struct store *s)
{
    store_populate(s);
    assert_int_equal(store_upgrade(s).outcome, DONE);
    (void)store_bind(s, 'a', STORE_ALICE, "a", true);
}

/* The resumption of 'a' is refused, and the client binds 'A'. */
static void refuse_and_bind(struct store *s)
{
    assert_int_equal(store_end(s, 'a', 1, 0, true).outcome, DONE);
    (void)store_bind(s, 'A', STORE_ALICE, "a", true);
}

static void a_new_text_under_a_reused_id_is_stored(void **state)
{
    (void)state;
    for (int is_queue = 0; is_queue < 2; is_queue++) {
        struct store s;
        open_current(&s);
        assert_int_equal(send_text(&s, (struct text){'a', 1, FIRST, NULL, is_queue}), DONE);
        refuse_and_bind(&s);
        assert_int_equal(send_text(&s, (struct text){'A', 1, SECOND, NULL, is_queue}), DONE);
        assert_int_equal(send_text(&s, (struct text){'A', 2, FIRST DELAY, NULL, is_queue}),
                         DUPLICATE);
        store_close(&s);
    }
}

static void each_text_under_one_id_is_recognized(void **state)
{
    (void)state;
    struct store s;
    open_current(&s);
    assert_int_equal(send_text(&s, (struct text){'a', 1, .body = FIRST}), DONE);
    assert_int_equal(send_text(&s, (struct text){'a', 2, .body = SECOND}), DONE);
    refuse_and_bind(&s);
    assert_int_equal(send_text(&s, (struct text){'A', 1, .body = FIRST}), DUPLICATE);
    assert_int_equal(send_text(&s, (struct text){'A', 2, .body = SECOND}), DUPLICATE);
    store_close(&s);
}

static void a_resent_message_does_not_undo_its_retraction(void **state)
{
    (void)state;
    struct store s;
    open_current(&s);
    assert_int_equal(send_text(&s, (struct text){'a', 1, .body = FIRST}), DONE);
    assert_int_equal(send_text(&s, (struct text){'a', 2, .body = RETRACT, .id = "2"}), DONE);
    refuse_and_bind(&s);
    assert_int_equal(send_text(&s, (struct text){'A', 1, .body = FIRST}), DUPLICATE);
    assert_int_equal(send_text(&s, (struct text){'A', 2, .body = RETRACT, .id = "2"}),
                     DUPLICATE);
    store_close(&s);
}

static void a_device_that_was_already_online_does_not_resend(void **state)
{
    (void)state;
    struct store s;
    open_current(&s);
    (void)store_bind(&s, 'o', STORE_ALICE, "other", true);
    s.stamp_us += 120ULL * STORE_SECOND_US;
    assert_int_equal(send_text(&s, (struct text){'a', 1, .body = FIRST}), DONE);
    refuse_and_bind(&s);
    assert_int_equal(send_text(&s, (struct text){'o', 1, .body = FIRST}), DONE);
    assert_int_equal(send_text(&s, (struct text){'A', 1, .body = FIRST}), DUPLICATE);
    store_close(&s);
}

/* A script sends the same text under the same ID in each run. */
static void resending_ends_when_the_next_session_is_closed(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        int h; /* of the next session's end; -1: its connection was lost */
        bool has_other;
        int outcome;
    } cases[] = {
        {"closed", 0, false, DONE},
        {"lost", -1, false, DUPLICATE},
        {"closed, but another session may resend", 0, true, DUPLICATE},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct store s;
        open_current(&s);
        assert_int_equal(send_text(&s, (struct text){'a', 1, .body = FIRST}), DONE);
        refuse_and_bind(&s);
        if (cases[i].has_other)
            (void)store_bind(&s, 'x', STORE_ALICE, "x", true);
        assert_int_equal(store_end(&s, 'A', 1, cases[i].h, false).outcome, DONE);
        if (!cases[i].has_other)
            (void)store_bind(&s, 'x', STORE_ALICE, "x", true);
        if (send_text(&s, (struct text){'x', 1, .body = FIRST}) != cases[i].outcome)
            fail_msg("%s", cases[i].name);
        store_close(&s);
    }
}

/* Until every node has level 5, all of them must apply the former rule. */
static void a_refusal_just_before_the_upgrade_counts(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_bind(&s, 'a', STORE_ALICE, "a", true);
    assert_int_equal(send_text(&s, (struct text){'a', 1, .body = FIRST}), DONE);
    assert_int_equal(send_text(&s, (struct text){'a', 2, .body = FIRST, .id = "2"}), DONE);
    refuse_and_bind(&s);
    assert_int_equal(send_text(&s, (struct text){'A', 1, .body = SECOND, .id = "2"}),
                     DUPLICATE);
    assert_int_equal(store_upgrade(&s).outcome, DONE);
    assert_int_equal(send_text(&s, (struct text){'A', 2, .body = SECOND}), DONE);
    assert_int_equal(send_text(&s, (struct text){'A', 3, .body = FIRST}), DUPLICATE);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_duplicate_is_detected_wherever_the_original_went),
        cmocka_unit_test(other_sessions_of_the_user_are_unaffected),
        cmocka_unit_test(two_failures_in_a_row),
        cmocka_unit_test(a_failed_resume_records_only_the_newest_ids),
        cmocka_unit_test(a_new_text_under_a_reused_id_is_stored),
        cmocka_unit_test(each_text_under_one_id_is_recognized),
        cmocka_unit_test(a_resent_message_does_not_undo_its_retraction),
        cmocka_unit_test(a_device_that_was_already_online_does_not_resend),
        cmocka_unit_test(resending_ends_when_the_next_session_is_closed),
        cmocka_unit_test(a_refusal_just_before_the_upgrade_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
