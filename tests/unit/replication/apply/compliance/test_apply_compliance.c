/* SPDX-License-Identifier: Apache-2.0 */
/* The compliance record: whose messages are recorded, the content of its rows, and when they
 * expire. */
#include "tests/support/roomcase.h"

#include "replication/apply/compliance/apply_kept_file.h"
#include "replication/read/read_compliance.h"
#include "replication/state/statedb_core.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_flush.h"

#define TEA     ROOMCASE_TEA
#define FILE_ID "0123456789abcdef0123456789abcdef"
#define HOLD    STORE__ARCHIVE_POLICY__KIND__HOLD
#define NO_HOLD STORE__ARCHIVE_POLICY__KIND__STANDARD

static struct store store, *const s = &store;

static int set_up(void **state)
{
    (void)state;
    store_populate(s);
    (void)store_bind(s, 'a', STORE_ALICE, "desk", false);
    (void)store_bind(s, 'd', STORE_ALICE, "phone", false);
    (void)store_bind(s, 'b', STORE_BOB, "desk", false);
    (void)store_bind(s, 'c', STORE_CAROL, "desk", false);
    return 0;
}

static int set_up_upgraded(void **state)
{
    (void)set_up(state);
    (void)store_upgrade(s);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    store_close(s);
    return 0;
}

/* Sets the archive policy of a user, a room or a team (a name without '@'). */
static void keep(const char *name, Store__ArchivePolicy__Kind kind)
{
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;

    policy.kind = kind;
    set.policy = change.archive = &policy;
    change.room = store_text(s, name);
    set.users = set.teams = &change.room;
    set.n_users = strchr(name, '@') != NULL;
    set.n_teams = !set.n_users;
    const Store__Result result =
        strcmp(name, TEA) == 0
            ? store_apply(s, STORE_COMMAND(ROOM_CHANGE, room_change, &change))
            : store_apply(s, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &set));
    assert_int_equal(result.outcome, STORE__RESULT__OUTCOME__DONE);
}

static void record_all(const char *value)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;
    set.name = store_text(s, READ_COMPLIANCE_SETTING);
    set.value = store_text(s, value);
    (void)store_apply(s, STORE_COMMAND(SETTING_SET, setting_set, &set));
}

static Store__MessagePut message(const char *from, const char *to, const char *body)
{
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    put.from = store_text(s, from);
    put.to = store_text(s, to);
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    put.body = store_bytes(body);
    return put;
}

static Store__Result apply(Store__MessagePut put)
{
    return store_apply(s, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
}

static uint64_t say(const char *from, const char *to)
{
    return apply(message(from, to, "<body>hello</body>")).index;
}

static void in_room(char session, enum roomcase_verb verb, const char *what, const char *value)
{
    const struct roomcase c = {.session = session, .verb = verb, .what = what, .value = value};
    assert_int_equal(roomcase_do(s, &c).outcome, STORE__RESULT__OUTCOME__DONE);
}

static struct span local_part(const char *address)
{
    return span_of(address, strcspn(address, "@"));
}

static bool add_row(uint64_t position, const Store__ComplianceRow *row, void *arg)
{
    struct strbuf *out = arg;
    (void)position;
    strbuf_printf(out, "%s%s%.*s>%.*s", out->size ? " " : "", row->client_address,
                  SPAN_ARG(local_part(row->from)), SPAN_ARG(local_part(row->to)));
    if (row->room[0])
        strbuf_printf(out, "(%s,%s)", row->nick, row->to_nick);
    for (size_t i = 0; i < row->n_users; i++)
        strbuf_printf(out, "%s%c", i ? "" : ":", row->users[i][0]);
    for (size_t i = 0; i < row->n_files; i++)
        strbuf_printf(out, "+%s", row->files[i]->name);
    return true;
}

/* Each row as "from>to(nick,to_nick):initials of its users+file name". */
static const char *rows_after(uint64_t after)
{
    struct strbuf out = {0};
    strbuf_add_text(&out, "");
    const struct read_compliance_range range = {after, UINT64_MAX, SIZE_MAX};
    assert_int_equal(read_compliance_rows(store_view(s), range, add_row, &out), 0);
    return roomcase_take_text(s, &out);
}

static void trim(uint64_t last, uint64_t before_us)
{
    Store__ComplianceTrim c = STORE__COMPLIANCE_TRIM__INIT;
    Store__Result result;
    c.last = last;
    c.before_us = before_us;
    do {
        result = store_apply(s, STORE_COMMAND(COMPLIANCE_TRIM, compliance_trim, &c));
        c.after = result.number;
    } while (result.has_more);
}

static void trim_all(void)
{
    trim(UINT64_MAX, UINT64_MAX);
}

/* ---- Who is recorded -------------------------------------------------------------------- */

static void holds_and_the_setting_decide(void **state)
{
    (void)state;
    (void)say(STORE_ALICE, STORE_BOB);
    assert_false(read_compliance_is_on(store_view(s)));
    keep(STORE_ALICE, HOLD);
    keep(STORE_BOB, HOLD);
    (void)say(STORE_ALICE, STORE_BOB);
    keep(STORE_BOB, NO_HOLD);
    (void)say(STORE_CAROL, STORE_ALICE);
    (void)say(STORE_CAROL, STORE_BOB);
    (void)say(STORE_ALICE, STORE_ALICE);
    (void)say(STORE_ALICE, "nobody@demo.example");
    assert_string_equal(rows_after(0), "alice>bob:ab carol>alice:ac alice>alice:a");
    keep(STORE_ALICE, NO_HOLD);
    assert_false(read_compliance_is_on(store_view(s)));

    const uint64_t before = s->index;
    (void)store_team(s, "legal", STORE_CAROL, false);
    keep("legal", HOLD);
    (void)say(STORE_BOB, STORE_CAROL);
    (void)say(STORE_BOB, STORE_ALICE);
    keep("legal", NO_HOLD);
    record_all("true");
    (void)say(STORE_ALICE, STORE_BOB);
    record_all("");
    (void)say(STORE_ALICE, STORE_CAROL);
    assert_string_equal(rows_after(before), "bob>carol:bc alice>bob:ab");
}

static void earlier_holds_record_from_the_upgrade_on(void **state)
{
    (void)state;
    (void)store_team(s, "legal", STORE_CAROL, false);
    keep("legal", HOLD);
    keep(STORE_ALICE, HOLD);
    (void)say(STORE_ALICE, STORE_BOB);
    assert_false(read_compliance_is_on(store_view(s)));
    (void)store_upgrade(s);
    (void)say(STORE_BOB, STORE_ALICE);
    keep(STORE_ALICE, NO_HOLD);
    (void)say(STORE_BOB, STORE_CAROL);
    assert_string_equal(rows_after(0), "bob>alice:ab bob>carol:bc");
}

/* Until the column family exists, an earlier release can still open the database. */
static void the_family_is_created_with_its_first_row(void **state)
{
    struct strbuf why = {0};
    char path[96];
    (void)state;
    keep(STORE_ALICE, HOLD);
    assert_int_equal(statedb_flush_all(s->db), 0);
    assert_false(statedb_disk_has_family(s->db->base, KEYSPACE_COMPLIANCE));
    assert_string_equal(rows_after(0), "");
    (void)say(STORE_ALICE, STORE_BOB);
    assert_int_equal(statedb_flush_all(s->db), 0);
    assert_string_equal(rows_after(0), "alice>bob:ab");
    statedb_close(s->db);
    (void)snprintf(path, sizeof(path), "%s/statedb", s->path);
    assert_int_equal(statedb_open(path, false, &s->db, &why), 0);
    assert_string_equal(rows_after(0), "alice>bob:ab");
}

static void a_transient_message_is_only_in_the_record(void **state)
{
    Store__MessagePut put = message(STORE_BOB, STORE_ALICE, "<body>hello</body>");
    (void)state;
    keep(STORE_ALICE, HOLD);
    const uint64_t before = s->index;
    put.is_transient = true;
    assert_int_equal(apply(put).outcome, STORE__RESULT__OUTCOME__DONE);
    assert_string_equal(store_inbox(s, STORE_ALICE), "");
    assert_string_equal(store_feed(s, before), "");
    (void)store_block(s, STORE_ALICE, STORE_BOB);
    assert_string_equal(apply(put).reason, "blocked");
    put.from = store_text(s, STORE_ALICE);
    put.to = store_text(s, "nobody@demo.example");
    assert_string_equal(apply(put).reason, "no-such-user");
    put = message(STORE_ALICE, STORE_CAROL, "<received/>");
    put.kind = READ_COMPLIANCE_NO_CONTENT;
    (void)apply(put);
    assert_string_equal(rows_after(0), "bob>alice:ab");
}

static void a_room_message_names_its_recipients(void **state)
{
    (void)state;
    in_room('b', ROOMCASE_SHOW, "Bo", "");
    in_room('c', ROOMCASE_SHOW, "Ca", "");
    keep(STORE_ALICE, HOLD);
    in_room('b', ROOMCASE_SAY, "", "");
    in_room('b', ROOMCASE_SAY, STORE_ALICE, "");
    in_room('a', ROOMCASE_SHOW, "Al", "");
    in_room('c', ROOMCASE_SAY, "", "queue");
    in_room('b', ROOMCASE_SAY, "/Ca", "");
    in_room('b', ROOMCASE_SAY, "/Al", "");
    in_room('c', ROOMCASE_SAY, "", "ask");
    in_room('b', ROOMCASE_DESTROY, "", "");
    assert_string_equal(rows_after(0),
                        "bob>alice(,):ab carol>tea(Ca,):abc bob>alice(Bo,Al):ab");
}

static void a_held_room_keeps_its_private_messages(void **state)
{
    (void)state;
    in_room('b', ROOMCASE_SHOW, "Bo", "");
    in_room('c', ROOMCASE_SHOW, "Ca", "");
    keep(TEA, HOLD);
    in_room('b', ROOMCASE_SAY, "/Ca", "");
    (void)say(STORE_BOB, STORE_CAROL);
    trim_all();
    assert_string_equal(rows_after(0), "bob>carol(Bo,Ca):bc");
    keep(TEA, NO_HOLD);
    trim_all();
    assert_string_equal(rows_after(0), "");
}

/* ---- Retention -------------------------------------------------------------------------- */

static void rows_outlast_renames_and_removals(void **state)
{
    (void)state;
    record_all("true");
    (void)say(STORE_ALICE, STORE_BOB);
    (void)say(STORE_CAROL, STORE_BOB);
    assert_int_equal(store_rename(s, STORE_ALICE, "alma@demo.example").outcome, 0);
    assert_int_equal(store_remove(s, STORE_BOB).outcome, 0);
    assert_string_equal(rows_after(0), "alice>bob:ab carol>bob:bc");
    keep("alma@demo.example", HOLD);
    trim_all();
    assert_string_equal(rows_after(0), "alice>bob:ab");
    keep("alma@demo.example", NO_HOLD);
    trim_all();
    assert_string_equal(rows_after(0), "");
}

static void times_and_positions_bound_reads_and_trims(void **state)
{
    enum { COUNT = 200 };
    uint64_t positions[COUNT], found = 0;
    const uint64_t first_us = s->stamp_us;
    (void)state;
    record_all("true");
    for (size_t i = 0; i < COUNT; i++, s->stamp_us += 10) {
        positions[i] = say(STORE_ALICE, STORE_BOB);
        (void)say(STORE_ALICE, "nobody@demo.example"); /* a log index without a row */
    }
    for (size_t i = 0; i <= COUNT; i++) {
        assert_int_equal(read_compliance_find(store_view(s), first_us + i * 10, &found), 0);
        assert_int_equal(found, i ? positions[i - 1] : 0);
    }
    trim(positions[COUNT - 3], UINT64_MAX);
    assert_string_equal(rows_after(0), "alice>bob:ab alice>bob:ab");
    trim(UINT64_MAX, s->stamp_us - 10);
    assert_string_equal(rows_after(0), "alice>bob:ab");
    assert_int_equal(read_compliance_last(store_view(s), &found), 0);
    assert_int_equal(found, positions[COUNT - 1]);
}

static void download(const char *client)
{
    Store__ComplianceFile file = STORE__COMPLIANCE_FILE__INIT;
    Store__ComplianceDownload c = STORE__COMPLIANCE_DOWNLOAD__INIT;
    file.id = store_text(s, FILE_ID);
    c.file = &file;
    c.client_address = store_text(s, client);
    (void)store_apply(s, STORE_COMMAND(COMPLIANCE_DOWNLOAD, compliance_download, &c));
}

static void a_file_is_kept_while_a_row_names_it(void **state)
{
    Store__ComplianceFile file = STORE__COMPLIANCE_FILE__INIT;
    Store__UploadGrant grant = STORE__UPLOAD_GRANT__INIT;
    (void)state;
    keep(STORE_ALICE, HOLD);
    download("::1");
    file.id = store_text(s, FILE_ID);
    file.name = store_text(s, "a.txt");
    grant.user = store_text(s, STORE_ALICE);
    grant.day_max = UINT32_MAX;
    grant.file = &file;
    (void)store_apply(s, STORE_COMMAND(UPLOAD_GRANT, upload_grant, &grant));
    (void)apply(message(STORE_ALICE, STORE_BOB,
                        "/upload/upload/" FILE_ID "/a /upload/" FILE_ID " /upload/0123"));
    download("::1");
    download("::1");
    s->stamp_us += KEYSPACE_BUCKET_US;
    (void)store_rename(s, STORE_ALICE, "alma@demo.example");
    download("::1");
    Store__ComplianceRow *row = NULL;
    assert_int_equal(read_compliance_row(store_view(s), s->index, &row), 1);
    assert_string_equal(row->files[0]->uploader, "alma@demo.example");
    store__compliance_row__free_unpacked(row, NULL);
    assert_string_equal(rows_after(0),
                        "alice>:a+a.txt alice>bob:ab+a.txt ::1>+a.txt ::1>+a.txt");
    keep("alma@demo.example", NO_HOLD);
    keep(STORE_BOB, HOLD);
    trim_all();
    assert_string_equal(rows_after(0), "alice>bob:ab+a.txt ::1>+a.txt ::1>+a.txt");
    assert_int_equal(read_compliance_file(store_view(s), SPAN(FILE_ID), NULL), 1);
    keep(STORE_BOB, NO_HOLD);
    trim_all();
    assert_string_equal(rows_after(0), "");
    assert_int_equal(read_compliance_file(store_view(s), SPAN(FILE_ID), NULL), 0);
}

static void downloads_and_invented_files_are_limited(void **state)
{
    struct strbuf body = {0};
    Store__ComplianceRow *row = NULL;
    (void)state;
    record_all("true");
    for (int i = 0; i < 4; i++)
        download(i % 2 ? "::2" : "::1");
    assert_string_equal(rows_after(0), "::1>+ ::2>+");
    for (int i = 0; i < 2 * APPLY_KEPT_FILE_NEW_MAX; i++)
        strbuf_printf(&body, "/upload/%032x/a ", (unsigned)i);
    (void)apply(message(STORE_ALICE, STORE_BOB, body.data));
    assert_int_equal(read_compliance_row(store_view(s), s->index, &row), 1);
    assert_int_equal(row->n_files, APPLY_KEPT_FILE_NEW_MAX);
    store__compliance_row__free_unpacked(row, NULL);
    strbuf_done(&body);
}

/* These rows are kept for years, so their encoding must not change. */
static void the_row_encoding_is_stable(void **state)
{
    static const char stored[] = "\x10\x80\x80\xf9\xc0\xc1\xc4\x82\x03"
                                 "\x1a\x15" STORE_BOB "/desk"
                                 "\x22\x1b" TEA "\x42\x12<body>hello</body>"
                                 "\x4a\x1b" TEA "\x52\x02"
                                 "Bo"
                                 "\x6a\x10" STORE_BOB;
    struct strbuf key = {0}, value = {0};
    (void)state;
    keep(STORE_BOB, HOLD);
    in_room('b', ROOMCASE_SHOW, "Bo", "");
    in_room('b', ROOMCASE_SAY, "", "");
    keyspace_number(&key, KEYSPACE_GROUP, s->index);
    assert_int_equal(statedb_get(store_view(s), KEYSPACE_COMPLIANCE, strbuf_span(&key), &value),
                     1);
    assert_string_equal(value.data, stored);
    strbuf_done(&key);
    strbuf_done(&value);
}

#define UPGRADED(test) cmocka_unit_test_setup_teardown(test, set_up_upgraded, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        UPGRADED(holds_and_the_setting_decide),
        cmocka_unit_test_setup_teardown(earlier_holds_record_from_the_upgrade_on, set_up,
                                        tear_down),
        UPGRADED(the_family_is_created_with_its_first_row),
        UPGRADED(a_transient_message_is_only_in_the_record),
        UPGRADED(a_room_message_names_its_recipients),
        UPGRADED(a_held_room_keeps_its_private_messages),
        UPGRADED(rows_outlast_renames_and_removals),
        UPGRADED(times_and_positions_bound_reads_and_trims),
        UPGRADED(downloads_and_invented_files_are_limited),
        UPGRADED(the_row_encoding_is_stable),
        UPGRADED(a_file_is_kept_while_a_row_names_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
