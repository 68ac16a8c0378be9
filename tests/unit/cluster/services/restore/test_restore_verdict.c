/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/restore/restore_verdict.h"

#define STATE(name) RESTORE_RECORD_##name
#define NODE(name)  RESTORE_VERDICT_NODE_##name
#define LINK(name)  RESTORE_VERDICT_LINK_##name

static void link_states_are_classified(void **state)
{
    static const struct {
        const char *name;
        uint64_t silent_ms, watched_ms;
        enum restore_verdict_link link;
        bool is_up, is_waiting;
    } rows[] = {
        {"a heartbeat since the watch began", 400, 500, LINK(ALIVE), true, true},
        {"the same, while our own link is up", 400, 500, LINK(ALIVE), true, false},
        {"the heartbeat may be the last before a crash", 400, 10, LINK(UNDECIDED), false, true},
        {"an election in the original cluster", 5000, 4000, LINK(UNDECIDED), true, true},
        {"a peer's node that has just started", UINT64_MAX, 4000, LINK(UNDECIDED), true, true},
        {"silent and down", 5000, 4000, LINK(DOWN), false, true},
        {"the link that is up is ours", UINT64_MAX, 4000, LINK(DOWN), true, false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Peering__LinkState answer = PEERING__LINK_STATE__INIT;
        answer.is_up = rows[i].is_up;
        answer.silent_ms = rows[i].silent_ms;
        if (restore_verdict_of_link(&answer, rows[i].watched_ms, rows[i].is_waiting) !=
            rows[i].link)
            fail_msg("%s", rows[i].name);
    }
}

static const struct {
    const char *name;
    Store__RestoreRecord__State from;
    enum restore_verdict_node node;
    enum restore_verdict_link link;
    Store__RestoreRecord__State to;
    bool is_confirmed, is_late;
} steps[] = {
    {"dead", STATE(CHECKING), NODE(GONE), LINK(DOWN), .to = STATE(PROVISIONAL)},
    {"powered off", STATE(CHECKING), NODE(SILENT), LINK(DOWN), .to = STATE(PROVISIONAL)},
    {"the peer is unreachable too", STATE(CHECKING), NODE(SILENT), LINK(UNREACHABLE),
     .to = STATE(PROVISIONAL)},
    {"the original answers", STATE(CHECKING), NODE(RUNS), LINK(DOWN), .to = STATE(STANDBY)},
    {"the original answers with a new CA", STATE(CHECKING), NODE(UNKNOWN), LINK(DOWN),
     .to = STATE(STANDBY)},
    {"only the peer hears the original", STATE(CHECKING), NODE(SILENT), LINK(ALIVE),
     .to = STATE(STANDBY)},
    {"not yet known", STATE(CHECKING), NODE(GONE), LINK(UNDECIDED), .to = STATE(CHECKING)},
    {"confirmed, but it runs", STATE(CHECKING), NODE(RUNS), LINK(DOWN), .to = STATE(STANDBY),
     .is_confirmed = true},
    {"the original returns", STATE(PROVISIONAL), NODE(RUNS), LINK(DOWN), .to = STATE(STANDBY)},
    {"the original returns to the peer", STATE(PROVISIONAL), NODE(SILENT), LINK(ALIVE),
     .to = STATE(STANDBY)},
    {"another cluster has its address", STATE(PROVISIONAL), NODE(UNKNOWN), LINK(DOWN),
     .to = STATE(PROVISIONAL)},
    {"away for a day", STATE(PROVISIONAL), NODE(SILENT), LINK(DOWN), .to = STATE(FINAL),
     .is_late = true},
    {"standby never ends by itself", STATE(STANDBY), NODE(GONE), LINK(DOWN),
     .to = STATE(STANDBY), .is_late = true},
    {"isolation never ends by itself", STATE(ISOLATED), NODE(GONE), LINK(DOWN),
     .to = STATE(ISOLATED), .is_late = true},
    {"final is final", STATE(FINAL), NODE(RUNS), LINK(ALIVE), .to = STATE(FINAL)},
};

static void states_follow_the_evidence(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        CLEANUP(strbuf_done) struct strbuf reason = {0};
        Store__RestoreRecord record = STORE__RESTORE_RECORD__INIT;
        struct restore_verdict_peer peers[] = {{.name = "north", .link = LINK(DOWN)},
                                               {.name = "west", .link = steps[i].link}};
        const struct restore_verdict_evidence evidence = {
            .node = steps[i].node, .node_name = "n2", .peers = peers, .peer_count = 2};
        record.state = steps[i].from;
        record.is_confirmed = steps[i].is_confirmed;
        record.changed_us = 1;
        const Store__RestoreRecord__State next = restore_verdict_next(
            &record, &evidence, RESTORE_VERDICT_PROVISIONAL_US + steps[i].is_late, &reason);
        if (next != steps[i].to ||
            (reason.size > 0) != (next != record.state && next == STATE(STANDBY)))
            fail_msg("%s: state %d, \"%s\"", steps[i].name, (int)next,
                     reason.size ? reason.data : "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(link_states_are_classified),
                                       cmocka_unit_test(states_follow_the_evidence)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
