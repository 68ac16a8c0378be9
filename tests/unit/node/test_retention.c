/* SPDX-License-Identifier: Apache-2.0 */
/* retention over a real store: what is older than archive.days leaves, and only that. */
#include "base/sys/monoclock.h"
#include "node/retention.h"
#include "replication/read/read_archive.h"
#include "tests/support/imworld.h"

#define DAY_US (UINT64_C(86400) * 1000000)

enum { MANY = 250, MESSAGES = 25, STANDARD = STORE__ARCHIVE_POLICY__KIND__STANDARD };

static struct imworld world;
static bool is_closed;

static uint64_t in_a_hundred_days(void)
{
    return monoclock_wall_us() + 100 * DAY_US;
}

static unsigned turn_count;
static uint64_t later_days; /* from the second turn on; 0: still 100 */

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

static void set_days(const char *days)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    set.name = (char *)"archive.days";
    set.value = (char *)days;
    command.body_case = STORE__COMMAND__BODY_SETTING_SET;
    command.setting_set = &set;
    imworld_commit(&world, &command);
}

static void set_policy(int kind, uint32_t days)
{
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    char bob[] = "bob@" IMWORLD_DOMAIN;
    char *users[] = {bob};
    policy.kind = (Store__ArchivePolicy__Kind)kind;
    policy.days = days;
    set.policy = &policy;
    set.users = users;
    set.n_users = 1;
    command.body_case = STORE__COMMAND__BODY_ARCHIVE_POLICY_SET;
    command.archive_policy_set = &set;
    imworld_commit(&world, &command);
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

/* One round, begun at once; over when the job has nothing under way any more. */
static void run_a_round(uint64_t want_count, uint64_t want_of_bob)
{
    const struct retention_config config = {
        .loop = world.loops[0], .replica = world.replica, .now_us = count_turn};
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
    uint64_t want_count; /* left in the archive of a message 100 days old */
    int policy;          /* of bob */
    uint32_t policy_days;
    uint64_t want_of_bob;
    uint64_t later_days;
};

static const struct retention_case retention_cases[] = {
    {"for ever", "0", MESSAGES, STANDARD, 0, MESSAGES, 0},
    {"not old enough", "101", MESSAGES, STANDARD, 0, MESSAGES, 0},
    {"too old", "99", 0, STANDARD, 0, 0, 0},
    {"too old, but for one", "99", 0, STORE__ARCHIVE_POLICY__KIND__HOLD, 0, MESSAGES, 0},
    {"too old for one", "0", MESSAGES, STORE__ARCHIVE_POLICY__KIND__DAYS, 99, 0, 0},
    {"expires during the round", "99", 0, STORE__ARCHIVE_POLICY__KIND__DAYS, 150, MESSAGES,
     200},
    {"the clock is set back", "99", MESSAGES - 4, STANDARD, 0, MESSAGES - 4, 1},
};

static void retention_case_holds(void **state)
{
    const struct retention_case *t = *state;
    struct imclient *alice = mem_zeroed(1, sizeof(*alice));

    imworld_make(&world);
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

/* The loop serves others between them. */
static void many_with_a_policy_take_several_turns(void **state)
{
    static char names[MANY][40];
    char *users[MANY];
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    (void)state;
    later_days = turn_count = 0;
    imworld_make(&world);
    for (int i = 0; i < MANY; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "u%d@" IMWORLD_DOMAIN, i);
        users[i] = names[i];
        imworld_add_user(&world, names[i]);
    }
    policy.kind = STORE__ARCHIVE_POLICY__KIND__FOREVER;
    set.policy = &policy;
    set.users = users;
    set.n_users = MANY;
    command.body_case = STORE__COMMAND__BODY_ARCHIVE_POLICY_SET;
    command.archive_policy_set = &set;
    imworld_commit(&world, &command);
    const struct retention_config config = {
        .loop = world.loops[0], .replica = world.replica, .now_us = count_turn};
    struct retention *retention = retention_open(&config);
    IMWORLD_UNTIL(&world, turn_count >= 3);
    is_closed = false;
    retention_close(retention, note_closed, NULL);
    IMWORLD_UNTIL(&world, is_closed);
    imworld_remove(&world);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(retention_cases) + 1];

    for (size_t i = 0; i < COUNT_OF(retention_cases); i++)
        tests[i] = (struct CMUnitTest){.name = retention_cases[i].name,
                                       .test_func = retention_case_holds,
                                       .initial_state = (void *)&retention_cases[i]};
    tests[COUNT_OF(retention_cases)] =
        (struct CMUnitTest)cmocka_unit_test(many_with_a_policy_take_several_turns);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
