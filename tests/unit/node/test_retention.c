/* SPDX-License-Identifier: Apache-2.0 */
/* Retention with a real store: messages older than archive.days are deleted, and no others. */
#include "base/sys/failed_read.h"
#include "base/sys/monoclock.h"
#include "cluster/transfer/file_store.h"
#include "node/held_uploads.h"
#include "node/retention.h"
#include "node/upload_expiry.h"
#include "replication/raft/command.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_compliance.h"
#include "replication/step_pace.h"
#include "tests/support/failing_reads.h"
#include "tests/support/imworld.h"

#define DAY_US (UINT64_C(86400) * 1000000)

enum {
    MANY = 250,
    MESSAGES = STEP_PACE_ROWS + 8,
    STANDARD = STORE__ARCHIVE_POLICY__KIND__STANDARD
};

static struct imworld world;
static bool is_closed;

static uint64_t in_a_hundred_days(void)
{
    return monoclock_wall_us() + 100 * DAY_US;
}

static unsigned turn_count;
static uint64_t later_days; /* clock offset from the second batch on; 0: stays 100 */

static uint64_t count_turn(void)
{
    return turn_count++ > 0 && later_days ? monoclock_wall_us() + later_days * DAY_US
                                          : in_a_hundred_days();
}

static void note_closed(void *arg)
{
    (void)arg;
    is_closed = true;
}

/* Without a grace period, so that a round erases what has expired. */
static void make_world(void)
{
    Store__GraceEnd end = STORE__GRACE_END__INIT;

    imworld_make(&world);
    imworld_set(&world, "deletion.grace_days", "0");
    imworld_commit(&world,
                   STORE_COMMAND(GRACE_END, grace_end, &end)); /* of the former period */
}

static void set_days(const char *days)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;
    set.name = (char *)"archive.days";
    set.value = (char *)days;
    imworld_commit(&world, STORE_COMMAND(SETTING_SET, setting_set, &set));
}

static void set_policy(int kind, uint32_t days)
{
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    char bob[] = "bob@" IMWORLD_DOMAIN;
    char *users[] = {bob};
    policy.kind = (Store__ArchivePolicy__Kind)kind;
    policy.days = days;
    set.policy = &policy;
    set.users = users;
    set.n_users = 1;
    imworld_commit(&world, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &set));
}

static uint64_t archived_count(const char *user)
{
    const struct read_archive_query all = {0};
    uint64_t count = 0;
    assert_int_equal(
        read_archive_count(replica_view(world.replica), span_text(user), &all, 1000, &count),
        0);
    return count;
}

/* Starts one retention round, waits for the expected counts and closes the job. */
static void run_a_round(uint64_t want_count, uint64_t want_of_bob)
{
    const struct retention_config config = {
        .loop = world.loops[0], .replica = world.replica, .node = "n1", .now_us = count_turn};
    struct retention *retention = retention_open(&config);
    const uint64_t until_ms = monoclock_ms() + 300;

    is_closed = false;
    IMWORLD_UNTIL(&world, archived_count("alice@" IMWORLD_DOMAIN) == want_count &&
                              archived_count("bob@" IMWORLD_DOMAIN) == want_of_bob &&
                              (want_count + want_of_bob == 0 || monoclock_ms() > until_ms));
    retention_close(retention, note_closed, NULL);
    IMWORLD_UNTIL(&world, is_closed);
}

struct retention_case {
    const char *name;
    const char *days;
    uint64_t want_count; /* messages left in alice's archive after 100 days */
    int policy;          /* bob's archive policy */
    uint32_t policy_days;
    uint64_t want_of_bob;
    uint64_t later_days;
};

static const struct retention_case retention_cases[] = {
    {"unlimited", "0", MESSAGES, STANDARD, 0, MESSAGES, 0},
    {"not old enough", "101", MESSAGES, STANDARD, 0, MESSAGES, 0},
    {"too old", "99", 0, STANDARD, 0, 0, 0},
    {"too old, but bob is on hold", "99", 0, STORE__ARCHIVE_POLICY__KIND__HOLD, 0, MESSAGES, 0},
    {"too old only for bob", "0", MESSAGES, STORE__ARCHIVE_POLICY__KIND__DAYS, 99, 0, 0},
    {"expires during the round", "99", 0, STORE__ARCHIVE_POLICY__KIND__DAYS, 150, MESSAGES,
     200},
    {"the clock is set back", "99", MESSAGES - STEP_PACE_ROWS, STANDARD, 0,
     MESSAGES - STEP_PACE_ROWS, 1},
};

static void retention_case_holds(void **state)
{
    const struct retention_case *t = *state;
    struct imclient *alice = mem_zeroed(1, sizeof(*alice));

    make_world();
    imclient_bind(alice, &world, "alice", "a");
    for (int i = 0; i < MESSAGES; i++)
        imclient_say(alice, "bob@" IMWORLD_DOMAIN, "old news");
    IMWORLD_UNTIL(&world, archived_count("alice@" IMWORLD_DOMAIN) == MESSAGES);
    set_days(t->days);
    turn_count = 0;
    later_days = t->later_days;
    if (t->policy)
        set_policy(t->policy, t->policy_days);
    run_a_round(t->want_count, t->want_of_bob);
    assert_int_equal(archived_count("alice@" IMWORLD_DOMAIN), t->want_count);
    assert_int_equal(archived_count("bob@" IMWORLD_DOMAIN), t->want_of_bob);
    imworld_remove(&world);
    imclient_free(alice);
    free(alice);
}

/* The event loop serves other work between the batches. */
static void many_users_with_a_policy_take_several_batches(void **state)
{
    static char names[MANY][40];
    char *users[MANY];
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    (void)state;
    later_days = turn_count = 0;
    make_world();
    for (int i = 0; i < MANY; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "u%d@" IMWORLD_DOMAIN, i);
        users[i] = names[i];
        imworld_add_user(&world, names[i]);
    }
    policy.kind = STORE__ARCHIVE_POLICY__KIND__FOREVER;
    set.policy = &policy;
    set.users = users;
    set.n_users = MANY;
    imworld_commit(&world, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &set));
    const struct retention_config config = {
        .loop = world.loops[0], .replica = world.replica, .node = "n1", .now_us = count_turn};
    struct retention *retention = retention_open(&config);
    IMWORLD_UNTIL(&world, turn_count >= 3);
    is_closed = false;
    retention_close(retention, note_closed, NULL);
    IMWORLD_UNTIL(&world, is_closed);
    imworld_remove(&world);
}

static bool count_row(uint64_t position, const Store__ComplianceRow *row, void *arg)
{
    (void)position, (void)row;
    ++*(uint64_t *)arg;
    return true;
}

static uint64_t recorded_count(void)
{
    uint64_t count = 0;
    const struct read_compliance_range all = {0, UINT64_MAX, SIZE_MAX};
    assert_int_equal(read_compliance_rows(replica_view(world.replica), all, count_row, &count),
                     0);
    return count;
}

static void commit_message(const char *to, const char *body, bool is_to_room)
{
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    put.to = (char *)to;
    put.room = is_to_room ? put.to : put.room;
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    put.body = (ProtobufCBinaryData){strlen(body), (uint8_t *)body};
    put.is_from_server = true;
    imworld_commit(&world, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
    assert_int_equal(world.outcome, STORE__RESULT__OUTCOME__DONE);
}

static void make_room(const char *room, int kind, uint32_t days)
{
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__RoomConfig config = STORE__ROOM_CONFIG__INIT;
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;
    policy.kind = (Store__ArchivePolicy__Kind)kind;
    policy.days = days;
    config.is_persistent = change.is_created = true;
    change.room = (char *)room;
    change.config = &config;
    change.archive = &policy;
    imworld_commit(&world, STORE_COMMAND(ROOM_CHANGE, room_change, &change));
    commit_message(room, "old news", true);
}

static void import_old_message(uint32_t ordinal)
{
    Store__Imported imported = STORE__IMPORTED__INIT;
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    imported.for_sender = imported.for_record = true;
    imported.ordinal = ordinal;
    put.from = put.to = (char *)"alice@" IMWORLD_DOMAIN;
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    put.original_us = DAY_US;
    put.imported = &imported;
    imworld_commit(&world, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
    assert_int_equal(world.outcome, STORE__RESULT__OUTCOME__DONE);
}

static void imported_messages_expire_although_newer_ones_precede_them(void **state)
{
    (void)state;
    make_world();
    imworld_set(&world, READ_COMPLIANCE_SETTING, "true");
    commit_message("alice@" IMWORLD_DOMAIN, "new", false);
    for (uint32_t i = 0; i < 70; i++) /* more than a step, all of one time */
        import_old_message(i);
    set_days("365");
    imworld_set(&world, "compliance.days", "365");
    const struct retention_config config = {.loop = world.loops[0],
                                            .replica = world.replica,
                                            .node = "n1",
                                            .now_us = in_a_hundred_days};
    struct retention *retention = retention_open(&config);
    IMWORLD_UNTIL(&world, recorded_count() == 1);
    is_closed = false;
    retention_close(retention, note_closed, NULL);
    IMWORLD_UNTIL(&world, is_closed);
    assert_int_equal(archived_count("alice@" IMWORLD_DOMAIN), 1);
    imworld_remove(&world);
}

#define ROOM(name) name "@conference." IMWORLD_DOMAIN

static void rooms_and_compliance_records_have_their_own_retention(void **state)
{
    (void)state;
    make_world();
    make_room(ROOM("standard"), STANDARD, 0);
    make_room(ROOM("short"), STORE__ARCHIVE_POLICY__KIND__DAYS, 30);
    make_room(ROOM("long"), STORE__ARCHIVE_POLICY__KIND__DAYS, 101);
    make_room(ROOM("forever"), STORE__ARCHIVE_POLICY__KIND__FOREVER, 0);
    imworld_set(&world, READ_COMPLIANCE_SETTING, "true");
    for (int i = 0; i < MANY; i++)
        commit_message(i % 2 ? "alice@" IMWORLD_DOMAIN : "bob@" IMWORLD_DOMAIN, "old", false);
    set_policy(STORE__ARCHIVE_POLICY__KIND__HOLD, 0);
    set_days("60");
    imworld_set(&world, "compliance.days", "99");
    const struct retention_config config = {.loop = world.loops[0],
                                            .replica = world.replica,
                                            .node = "n1",
                                            .now_us = in_a_hundred_days};
    struct retention *retention = retention_open(&config);
    IMWORLD_UNTIL(&world, recorded_count() == MANY / 2);
    is_closed = false;
    retention_close(retention, note_closed, NULL);
    IMWORLD_UNTIL(&world, is_closed);
    assert_int_equal(recorded_count(), MANY / 2);
    assert_int_equal(archived_count(ROOM("standard")) + archived_count(ROOM("short")), 0);
    assert_int_equal(archived_count(ROOM("long")) + archived_count(ROOM("forever")), 2);
    imworld_remove(&world);
}

/* Stores a file whose ID repeats a digit, and sends its URL to a user. */
static void share_file(char digit, const char *to)
{
    const struct file_store_label label = {.size = 1, .created_us = monoclock_wall_us()};
    struct file_store_draft draft;
    char url[64] = "/upload/", *id = url + strlen(url);
    memset(id, digit, FILE_STORE_ID_SIZE);
    assert_int_equal(file_store_create(world.dir.path, span_text(id), &label, &draft), 0);
    assert_int_equal(file_store_write(&draft, 0, SPAN("x")), 0);
    assert_int_equal(file_store_finish(&draft), 0);
    commit_message(to, url, false);
}

static bool has_file(unsigned digit)
{
    struct strbuf entries = {0};
    assert_int_equal(
        file_store_list(world.dir.path, digit * 0x11, FILE_STORE_LIST_ALL, &entries), 0);
    const bool has = entries.size > 0;
    strbuf_done(&entries);
    return has;
}

static void a_hold_and_compliance_records_keep_files(void **state)
{
    (void)state;
    make_world();
    imworld_set(&world, "upload.keep_days", "30");
    share_file('1', "bob@" IMWORLD_DOMAIN); /* before the hold */
    imworld_set(&world, READ_COMPLIANCE_SETTING, "true");
    share_file('2', "alice@" IMWORLD_DOMAIN);
    imworld_set(&world, READ_COMPLIANCE_SETTING, "");
    share_file('3', "alice@" IMWORLD_DOMAIN);
    set_policy(STORE__ARCHIVE_POLICY__KIND__HOLD, 0);
    FAILING_READS_EACH (nth) {
        struct held_uploads held = {0};
        if (held_uploads_update(&held, replica_view(world.replica)) == 0)
            assert_int_equal(hashmap_count(&held.ids), 1);
        held_uploads_done(&held);
    }
    failed_read_clear();
    const struct upload_expiry_config config = {.loop = world.loops[0],
                                                .replica = world.replica,
                                                .node = "n1",
                                                .data_dir = world.dir.path,
                                                .now_us = in_a_hundred_days};
    struct upload_expiry *expiry = upload_expiry_open(&config);
    IMWORLD_UNTIL(&world, !has_file(3));
    is_closed = false;
    upload_expiry_close(expiry, note_closed, NULL);
    IMWORLD_UNTIL(&world, is_closed);
    assert_true(has_file(1) && has_file(2));
    imworld_remove(&world);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(retention_cases) + 4];

    for (size_t i = 0; i < COUNT_OF(retention_cases); i++)
        tests[i] = (struct CMUnitTest){.name = retention_cases[i].name,
                                       .test_func = retention_case_holds,
                                       .initial_state = (void *)&retention_cases[i]};
    tests[COUNT_OF(retention_cases)] =
        (struct CMUnitTest)cmocka_unit_test(many_users_with_a_policy_take_several_batches);
    tests[COUNT_OF(retention_cases) + 1] = (struct CMUnitTest)cmocka_unit_test(
        rooms_and_compliance_records_have_their_own_retention);
    tests[COUNT_OF(retention_cases) + 2] =
        (struct CMUnitTest)cmocka_unit_test(a_hold_and_compliance_records_keep_files);
    tests[COUNT_OF(retention_cases) + 3] = (struct CMUnitTest)cmocka_unit_test(
        imported_messages_expire_although_newer_ones_precede_them);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
