/* SPDX-License-Identifier: Apache-2.0 */
/* Which messages of a backup return to the running state, and to whose archives. */
#include "tests/support/roomcase.h"

#include "base/util/cleanup.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_compliance.h"
#include "replication/snapshot/backup_extract.h"

#define RETRACT_A "<retract xmlns='urn:xmpp:message-retract:1' id='a'/>"
#define ROBERT    "robert@demo.example"

static struct store backup, live;

/* imported_us: 0 for a live message. */
static void put(struct store *s, const char *from, const char *id, const char *body,
                uint64_t imported_us)
{
    Store__MessagePut m = STORE__MESSAGE_PUT__INIT;
    Store__Imported imported = STORE__IMPORTED__INIT;
    m.from = store_text(s, from);
    m.to = store_text(s, STORE_BOB);
    m.id = store_text(s, id);
    m.class_ = STORE__MESSAGE_CLASS__KEEP;
    m.body = store_bytes(body);
    m.original_us = imported_us;
    m.imported = imported_us ? &imported : NULL;
    imported.for_sender = imported.for_recipient = true;
    assert_int_equal(store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, &m)).outcome, 0);
    (void)store_progress(s, 'b', 1, -1, s->index, 0);
    s->stamp_us += STORE_SECOND_US;
}

static void begin(struct store *s)
{
    Store__SettingSet record = STORE__SETTING_SET__INIT;
    store_populate(s);
    (void)store_upgrade(s);
    record.name = store_text(s, READ_COMPLIANCE_SETTING);
    record.value = store_text(s, "true");
    (void)store_apply(s, STORE_COMMAND(SETTING_SET, setting_set, &record));
    (void)store_bind(s, 'b', STORE_BOB, "b", false);
    put(s, STORE_ALICE, "a", "<body>a</body>", 0);
    put(s, STORE_CAROL, "c", "<body>c</body>", 0);
    put(s, STORE_ALICE, "i", "<body>i</body>", 5);
}

static void trim(const char *user)
{
    Store__ArchiveTrim c = STORE__ARCHIVE_TRIM__INIT;
    c.user = store_text(&live, user);
    c.before_us = live.stamp_us;
    (void)store_apply(&live, STORE_COMMAND(ARCHIVE_TRIM, archive_trim, &c));
}

/* E: all expire. P: Bob's archive is purged. R: Alice retracts. M: she sends a message.
 * X: Carol is erased. N: Bob is renamed. S: he gets a successor. I: a message is imported
 * again. */
static void act(char letter)
{
    Store__UserRemove removal = STORE__USER_REMOVE__INIT;
    if (letter == 'E' || letter == 'P')
        trim(letter == 'E' ? "" : STORE_BOB);
    if (letter == 'R')
        put(&live, STORE_ALICE, "r", RETRACT_A, 0);
    if (letter == 'M')
        put(&live, STORE_ALICE, "m", "<body>m</body>", 0);
    if (letter == 'I')
        put(&live, STORE_ALICE, "a", "<body>a</body>",
            backup.stamp_us - UINT64_C(3) * STORE_SECOND_US);
    if (letter == 'X')
        (void)store_remove(&live, STORE_CAROL);
    if (letter == 'N')
        (void)store_rename(&live, STORE_BOB, ROBERT);
    if (letter != 'S')
        return;
    removal.user = store_text(&live, STORE_BOB);
    removal.keeps_history = true;
    (void)store_apply(&live, STORE_COMMAND(USER_REMOVE, user_remove, &removal));
    (void)store_user(&live, STORE_BOB);
}

/* meanwhile: an action between building a command and applying it. Returns the stored rows. */
static uint64_t restore(const char *owner, uint64_t since_us, char meanwhile)
{
    CLEANUP(backup_extract_done)
    struct backup_extract x = {.backup = store_view(&backup),
                               .live = store_view(&live),
                               .owner = owner ? span_text(owner) : SPAN_NONE,
                               .since_us = since_us,
                               .until_us = UINT64_MAX};
    Store__HistoryRestore c;
    uint64_t count = 0;
    int rc = backup_extract_begin(&x, backup.index);
    while (rc >= 0 && (rc = backup_extract_next(&x, &live.arena, &c)) == 1) {
        if (c.n_messages > 0)
            act(meanwhile);
        const Store__Command *command = STORE_COMMAND(HISTORY_RESTORE, history_restore, &c);
        count += store_apply(&live, command).number;
        assert_int_equal(store_apply(&live, command).number, 0);
    }
    assert_int_equal(rc, 0);
    return count;
}

static bool add_id(const struct read_archive_row *row, void *arg)
{
    strbuf_add_text(arg, row->message->is_retracted ? "-" : row->message->id);
    return true;
}

static const char *archive(const char *user, struct span with)
{
    CLEANUP(strbuf_done) struct strbuf ids = {0};
    bool is_complete = false;
    assert_int_equal(read_archive(store_view(&live), span_text(user),
                                  &(struct read_archive_query){.with = with, .max = 1000},
                                  add_id, &ids, &is_complete),
                     0);
    return arena_text(&live.arena, strbuf_span(&ids));
}

static void what_was_lost_returns_once(void **state)
{
    static const struct {
        const char *name, *actions, *owner, *of_bob, *of_alice;
        uint64_t since_us;
        char meanwhile;
    } rows[] = {
        {"nothing was lost", "", NULL, "iac", "ia", 0, 0},
        {"before newer messages", "EM", NULL, "iacm", "iam", 0, 0},
        {"imported again", "EI", NULL, "iac", "ia", 0, 0},
        {"a span", "E", NULL, "ac", "a", 6, 0},
        {"one archive", "E", STORE_BOB, "iac", "", 0, 0},
        {"the other side has kept them", "P", STORE_BOB, "iac", "ia", 0, 0},
        {"the other side has a tombstone", "RP", STORE_BOB, "i-c", "i-r", 0, 0},
        {"the tombstone has expired", "RE", NULL, "ic", "i", 0, 0},
        {"retracted while it was gone", "ER", NULL, "icr", "ir", 0, 0},
        {"an erased colleague", "XE", NULL, "ia", "ia", 0, 0},
        {"erased during the restore", "E", NULL, "ia", "ia", 0, 'X'},
        {"renamed", "EN", STORE_BOB, "iac", "", 0, 0},
        {"a new holder", "ES", NULL, "", "", 0, 0},
        {"a new holder during the restore", "E", NULL, "", "", 0, 'S'},
    };
    (void)state;
    begin(&backup);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const char *bob = strchr(rows[i].actions, 'N') ? ROBERT : STORE_BOB;
        begin(&live);
        for (const char *letter = rows[i].actions; *letter; letter++)
            act(*letter);
        (void)restore(rows[i].owner, rows[i].since_us, rows[i].meanwhile);
        assert_int_equal(restore(rows[i].owner, rows[i].since_us, 0), 0);
        roomcase_check(rows[i].name, "Bob", archive(bob, SPAN_NONE), rows[i].of_bob);
        roomcase_check(rows[i].name, "Alice", archive(STORE_ALICE, span_text(bob)),
                       rows[i].of_alice);
        trim("");
        roomcase_check(rows[i].name, "expired again", archive(bob, SPAN_NONE), "");
        store_close(&live);
    }
    store_close(&backup);
}

static void a_span_takes_several_steps_and_has_the_record(void **state)
{
    Store__ComplianceTrim c = STORE__COMPLIANCE_TRIM__INIT;
    (void)state;
    begin(&backup);
    begin(&live);
    for (int i = 0; i < 2 * 300; i++)
        put(i % 2 ? &live : &backup, STORE_ALICE, "x", "<body>x</body>", 0);
    trim("");
    c.last = c.before_us = live.stamp_us;
    while (store_apply(&live, STORE_COMMAND(COMPLIANCE_TRIM, compliance_trim, &c)).has_more)
        continue;
    assert_int_equal(restore(NULL, 0, 0), 303 + 302);
    assert_int_equal(strlen(archive(STORE_BOB, SPAN(STORE_ALICE))), 302);
    store_close(&live);
    store_close(&backup);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_lost_returns_once),
        cmocka_unit_test(a_span_takes_several_steps_and_has_the_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
