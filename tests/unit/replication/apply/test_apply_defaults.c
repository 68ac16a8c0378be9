/* SPDX-License-Identifier: Apache-2.0 */
/* The switch to the present defaults, in a new cluster and in an upgraded one. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/config/setting_history.h"
#include "replication/raft/level.h"
#include "replication/read/read_defaults.h"
#include "replication/read/read_grace.h"
#include "replication/read/read_room.h"
#include "tests/support/failing_reads.h"
#include "tests/support/store.h"

static struct store store, *const s = &store;

static void expect(const char *name, const char *wanted)
{
    CLEANUP(strbuf_done) struct strbuf value = {0};

    assert_int_equal(read_defaults_value(store_view(s), name, &value), 0);
    assert_string_equal(value.data, wanted);
}

static bool shows_addresses_in_new_rooms(void)
{
    Store__RoomConfig config;

    assert_int_equal(read_room_defaults(store_view(s), &s->arena, &config), 0);
    return config.is_open;
}

static void a_new_cluster_has_every_present_default(void **state)
{
    (void)state;
    store_open(s);
    (void)store_upgrade(s);
    (void)store_init(s);
    (void)store_announce(s, 2, COMMAND_LEVEL);
    for (size_t n = 0; setting_history_at(n); n++)
        expect(setting_history_at(n)->name, setting_history_at(n)->present);
    assert_true(shows_addresses_in_new_rooms());
    assert_int_equal(read_grace(store_view(s)).period_us, 7 * UTC_TIME_DAY_US);
    store_close(s);
}

static void an_upgrade_keeps_only_what_would_show_more(void **state)
{
    (void)state;
    store_populate(s);
    (void)store_announce(s, 1, LEVEL_SAFE_DEFAULTS - 1);
    for (size_t n = 0; setting_history_at(n); n++)
        expect(setting_history_at(n)->name, setting_history_at(n)->former);
    assert_int_equal(read_grace(store_view(s)).period_us, 0);
    (void)store_announce(s, 2, LEVEL_SAFE_DEFAULTS);
    for (size_t n = 0; setting_history_at(n); n++) {
        const struct setting_history *row = setting_history_at(n);
        expect(row->name, row->change == SETTING_HISTORY_KEPT ? row->former : row->present);
    }
    assert_false(shows_addresses_in_new_rooms());
    assert_int_equal(read_grace(store_view(s)).period_us, 7 * UTC_TIME_DAY_US);
    store_close(s);
}

static void chosen_values_stay_unless_they_are_retired(void **state)
{
    (void)state;
    store_populate(s);
    store_set(s, "roster.auto_accept", "true");
    store_set(s, "upload.keep_days", "30");
    store_set(s, "upload.follow_message", "false");
    (void)store_upgrade(s);
    expect("roster.auto_accept", "true");
    expect("upload.keep_days", "30");
    expect("upload.follow_message", "true");
    store_close(s);
}

static void the_switch_happens_once(void **state)
{
    (void)state;
    store_populate(s);
    (void)store_upgrade(s);
    store_set(s, "presence.temporary", "");
    (void)store_announce(s, 2, COMMAND_LEVEL);
    expect("presence.temporary", "true");
    store_close(s);
}

static void a_failed_read_gives_no_former_default(void **state)
{
    (void)state;
    store_populate(s);
    (void)store_upgrade(s);
    FAILING_READS_EACH (nth) {
        uint32_t days = 0;
        const int rc = read_grace_days(store_view(s), READ_GRACE_SETTING, &days);
        assert_true(rc < 0 || days == 7);
    }
    store_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_cluster_has_every_present_default),
        cmocka_unit_test(an_upgrade_keeps_only_what_would_show_more),
        cmocka_unit_test(chosen_values_stay_unless_they_are_retired),
        cmocka_unit_test(the_switch_happens_once),
        cmocka_unit_test(a_failed_read_gives_no_former_default)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
