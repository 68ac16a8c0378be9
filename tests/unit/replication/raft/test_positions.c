/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "replication/raft/positions.h"
#include "replication/raft/raft_rpc.h"

static const struct membership nobody;

/* Both ends must reach the same result, except that only the member knows its present log. */
static void a_member_behind_its_mark_was_set_back(void **state)
{
    static const struct {
        const char *name;
        struct positions_mark start;
        uint64_t term, last_index;
        bool is_behind, is_refused;
    } rows[] = {
        {"still running", {1, 2, 10}, 5, 100, false, false},
        {"restarted", {2, 5, 100}, 5, 100, false, false},
        {"lost an entry", {2, 5, 99}, 5, 99, true, true},
        {"lost a term", {2, 4, 100}, 4, 100, true, true},
        {"caught up before it was found", {2, 5, 99}, 6, 200, true, true},
        {"set back with its memory", {1, 2, 10}, 5, 50, true, false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf saved = {0};
        struct positions before = {.count = 0}, after = {.count = 0},
                         own = {.start = rows[i].start};
        struct positions_report report = {.start = {1, 2, 10}, .now = {0, 5, 100}};
        assert_true(positions_take(&before, positions_member(&before, 7, &nobody), &report));
        positions_save(&before, &saved);
        positions_load(&after, strbuf_span(&saved));
        struct positions_member *member = positions_member(&after, 7, &nobody);
        report = (struct positions_report){.start = rows[i].start,
                                           .now = {0, rows[i].term, rows[i].last_index}};
        const bool is_refused = !positions_take(&after, member, &report);
        report.yours = member->highest;
        if (is_refused != rows[i].is_refused ||
            positions_is_behind(&own, &report, rows[i].term, rows[i].last_index) !=
                rows[i].is_behind)
            fail_msg("%s", rows[i].name);
    }
}

static void former_members_make_room(void **state)
{
    struct positions p = {.count = 0};
    struct membership current = {.count = 0};
    (void)state;
    for (uint64_t id = 1; id <= MEMBERSHIP_MAX; id++)
        positions_member(&p, id, &current)->highest.index = id;
    assert_int_equal(membership_set(&current, 1, MEMBERSHIP_VOTER), 0);
    assert_null(positions_member(&p, 99, &current));
    assert_int_equal(membership_set(&current, 99, MEMBERSHIP_STANDBY), 0);
    assert_int_equal(positions_member(&p, 99, &current)->highest.index, 0);
    assert_int_equal(positions_member(&p, 1, &current)->highest.index, 1);
}

static void a_position_travels_with_any_message_or_alone(void **state)
{
    const struct positions_report sent = {{1, 2, 3}, {0, 4, 5}, {6, 7, 8}, 9, true, {0}};
    (void)state;
    for (enum raft_rpc_kind kind = RAFT_RPC_READ_ASK; kind <= RAFT_RPC_POSITION; kind++) {
        CLEANUP(strbuf_done) struct strbuf wire = {0};
        CLEANUP(arena_done) struct arena arena = {0};
        struct raft_rpc m = {.kind = kind};
        raft_rpc_format(&m, &wire);
        raft_rpc_add_position(&sent, &wire);
        assert_int_equal(raft_rpc_parse(strbuf_span(&wire), &arena, &m), 0);
        assert_int_equal(m.kind, kind);
        assert_memory_equal(&m.position, &sent, offsetof(struct positions_report, offers_vote));
        assert_true(m.position.offers_vote);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_behind_its_mark_was_set_back),
        cmocka_unit_test(former_members_make_room),
        cmocka_unit_test(a_position_travels_with_any_message_or_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
