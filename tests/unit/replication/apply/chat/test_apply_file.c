/* SPDX-License-Identifier: Apache-2.0 */
/* Removing uploaded files: the commands, the message that a file goes with, and the level. */
#include "tests/support/roomcase.h"

#include "replication/apply/apply_trim.h"
#include "replication/apply/chat/apply_file.h"
#include "replication/raft/level.h"
#include "replication/read/read_upload.h"
#include "tests/support/failing_reads.h"

#define ID   "0123456789abcdef0123456789abcdef"
#define LINK "<body>https://upload.demo.example/upload/" ID "/a.txt</body>"

static struct store store, *const s = &store;

static void grant(const char *id)
{
    Store__ComplianceFile file = STORE__COMPLIANCE_FILE__INIT;
    Store__UploadGrant c = STORE__UPLOAD_GRANT__INIT;

    file.id = store_text(s, id);
    c.user = store_text(s, STORE_ALICE);
    c.size = 1;
    c.day_max = UINT32_MAX;
    c.file = &file;
    (void)store_apply(s, STORE_COMMAND(UPLOAD_GRANT, upload_grant, &c));
}

static void begin(bool is_upgraded, const char *grace_days)
{
    store_populate(s);
    store_set(s, READ_GRACE_SETTING, grace_days);
    if (is_upgraded)
        (void)store_upgrade(s);
    grant(ID);
}

static void put(const char *from, const char *to, const char *id, const char *body)
{
    Store__MessagePut m = STORE__MESSAGE_PUT__INIT;

    m.from = store_text(s, from);
    m.to = store_text(s, to);
    m.id = store_text(s, id);
    m.class_ = STORE__MESSAGE_CLASS__KEEP;
    m.body = (ProtobufCBinaryData){strlen(body), (uint8_t *)store_text(s, body)};
    assert_int_equal(store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, &m)).outcome,
                     STORE__RESULT__OUTCOME__DONE);
}

#define RETRACT(id)        "<retract xmlns='urn:xmpp:message-retract:1' id='" id "'/>"
#define CHANGE(action, id) change(STORE__UPLOAD_CHANGE__ACTION__##action, id)

static Store__Result__Outcome change(Store__UploadChange__Action action, const char *id)
{
    Store__UploadChange c = STORE__UPLOAD_CHANGE__INIT;
    char *ids = store_text(s, id);

    c.action = action;
    c.ids = &ids;
    c.n_ids = 1;
    return store_apply(s, STORE_COMMAND(UPLOAD_CHANGE, upload_change, &c)).outcome;
}

static void expect(enum read_upload_state state)
{
    size_t waiting = 0;

    assert_int_equal(read_upload_state(store_view(s), SPAN(ID)), state);
    READ_EACH (read_upload_rows, it, store_view(s), true, NULL)
        waiting += span_is(it.id, ID);
    assert_int_equal(waiting, state == READ_UPLOAD_REMOVED);
    assert_int_equal(read_upload_erasure(store_view(s)) != 0, state == READ_UPLOAD_ERASED);
    /* A failed read neither serves a removed file nor erases a kept one. */
    FAILING_READS_EACH (nth) {
        const enum read_upload_state found = read_upload_state(store_view(s), SPAN(ID));
        assert_true(found == state || found == READ_UPLOAD_HIDDEN);
    }
}

static void a_removed_file_waits_for_the_grace_period(void **state)
{
    Store__GraceEnd end = STORE__GRACE_END__INIT;
    (void)state;

    begin(true, "7");
    assert_int_equal(CHANGE(REMOVE, "a.txt"), STORE__RESULT__OUTCOME__MALFORMED);
    assert_int_equal(CHANGE(RESTORE, ID), STORE__RESULT__OUTCOME__NOT_FOUND);
    (void)CHANGE(REMOVE, ID);
    (void)CHANGE(FINISH, ID);
    expect(READ_UPLOAD_REMOVED);
    assert_int_equal(CHANGE(RESTORE, ID), STORE__RESULT__OUTCOME__DONE);
    expect(READ_UPLOAD_VALID);
    (void)CHANGE(REMOVE, ID);
    (void)store_apply(s, STORE_COMMAND(GRACE_END, grace_end, &end));
    assert_int_equal(CHANGE(RESTORE, ID), STORE__RESULT__OUTCOME__NOT_FOUND);
    (void)CHANGE(FINISH, ID);
    expect(READ_UPLOAD_ERASED);
    store_close(s);
}

static void without_a_grace_period_a_removal_is_final(void **state)
{
    (void)state;
    begin(true, "0");
    (void)CHANGE(REMOVE, ID);
    expect(READ_UPLOAD_ERASED);
    store_close(s);
}

static void only_the_uploaders_first_message_takes_the_file(void **state)
{
    (void)state;
    for (int is_upgraded = 0; is_upgraded < 2; is_upgraded++) {
        begin(is_upgraded, "7");
        if (!is_upgraded) /* an earlier release may have sent the first message */
            (void)store_upgrade(s);
        put(STORE_BOB "/b", STORE_ALICE, "early", LINK);
        put(STORE_ALICE "/a", STORE_BOB, "first", LINK);
        put(STORE_ALICE "/a", STORE_BOB, "second", LINK);
        put(STORE_BOB "/b", STORE_ALICE, "r1", RETRACT("early"));
        put(STORE_ALICE "/a", STORE_BOB, "r2", RETRACT("second"));
        expect(READ_UPLOAD_VALID);
        put(STORE_ALICE "/a", STORE_BOB, "r3", RETRACT("first"));
        expect(is_upgraded ? READ_UPLOAD_REMOVED : READ_UPLOAD_VALID);
        store_close(s);
    }
}

/* Other files fill the first step of the scan. */
static void an_upgrade_removes_the_file_of_a_retracted_message(void **state)
{
    (void)state;
    store_populate(s);
    (void)store_announce(s, 1, LEVEL_SAFE_DEFAULTS - 1);
    for (unsigned n = 0; n < APPLY_FILE_SCAN_FIRST; n++) {
        char id[sizeof(ID)];
        (void)snprintf(id, sizeof(id), "%032x", n);
        grant(id);
    }
    grant(ID);
    put(STORE_ALICE "/a", STORE_BOB, "first", LINK);
    put(STORE_ALICE "/a", STORE_BOB, "r1", RETRACT("first"));
    store_set(s, "upload.follow_message", "true"); /* too late for this file */
    expect(READ_UPLOAD_VALID);
    (void)store_announce(s, 2, LEVEL_SAFE_DEFAULTS);
    for (unsigned n = 0; n < APPLY_TRIM_EVERY; n++)
        store_set(s, "log.level", "info");
    expect(READ_UPLOAD_REMOVED);
    assert_int_equal(CHANGE(RESTORE, ID), STORE__RESULT__OUTCOME__DONE);
    store_close(s);
}

static void only_a_file_without_an_archived_message_expires_with_the_archive(void **state)
{
    (void)state;
    begin(true, "");
    for (int is_sent = 0; is_sent < 2; is_sent++) {
        READ_OWNED Store__UploadRow *row = NULL;
        assert_int_equal(read_upload(store_view(s), SPAN(ID), &row), 1);
        assert_int_equal(read_upload_days(store_view(s), row, 0, 90), is_sent ? 0 : 90);
        assert_int_equal(read_upload_days(store_view(s), row, 30, 90), 30);
        put(STORE_ALICE "/a", STORE_BOB, "first", LINK);
    }
    assert_int_equal(read_upload_days(store_view(s), NULL, 0, 90), 0);
    store_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_removed_file_waits_for_the_grace_period),
        cmocka_unit_test(without_a_grace_period_a_removal_is_final),
        cmocka_unit_test(an_upgrade_removes_the_file_of_a_retracted_message),
        cmocka_unit_test(only_a_file_without_an_archived_message_expires_with_the_archive),
        cmocka_unit_test(only_the_uploaders_first_message_takes_the_file)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
