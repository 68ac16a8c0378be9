/* SPDX-License-Identifier: Apache-2.0 */
/* Removing uploaded files: the commands, the message that a file goes with, and the level. */
#include "tests/support/roomcase.h"

#include "replication/read/read_upload.h"
#include "tests/support/failing_reads.h"

#define ID   "0123456789abcdef0123456789abcdef"
#define LINK "<body>https://upload.demo.example/upload/" ID "/a.txt</body>"

static struct store store, *const s = &store;

static void set(const char *name, const char *value)
{
    Store__SettingSet c = STORE__SETTING_SET__INIT;

    c.name = store_text(s, name);
    c.value = store_text(s, value);
    (void)store_apply(s, STORE_COMMAND(SETTING_SET, setting_set, &c));
}

static void begin(bool is_upgraded, const char *grace_days)
{
    Store__ComplianceFile file = STORE__COMPLIANCE_FILE__INIT;
    Store__UploadGrant c = STORE__UPLOAD_GRANT__INIT;

    store_populate(s);
    if (is_upgraded)
        (void)store_upgrade(s);
    set(READ_UPLOAD_FOLLOW_SETTING, "true");
    set(READ_GRACE_SETTING, grace_days);
    file.id = store_text(s, ID);
    c.user = store_text(s, STORE_ALICE);
    c.size = 1;
    c.day_max = UINT32_MAX;
    c.file = &file;
    (void)store_apply(s, STORE_COMMAND(UPLOAD_GRANT, upload_grant, &c));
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
    begin(true, "");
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_removed_file_waits_for_the_grace_period),
        cmocka_unit_test(without_a_grace_period_a_removal_is_final),
        cmocka_unit_test(only_the_uploaders_first_message_takes_the_file)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
