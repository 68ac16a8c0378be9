/* SPDX-License-Identifier: Apache-2.0 */
/* The state, reason and suggested action that are reported for each kind of node problem. */
#include "tests/support/unit.h"

#include <stdio.h>
#include <string.h>

#include "admin/system/cluster_health.h"
#include "cluster/services/core/services_propose.h"

/* n1 tells; the others are voters that are well, but for what a case changes. */
static size_t nodes_make(struct cluster_node *nodes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        nodes[i] = (struct cluster_node){
            .id = i + 1,
            .is_self = i == 0,
            .is_up = true,
            .is_member = true,
            .is_voter = true,
            .silent_ms = i ? 900 : 0,
            .report = {.applied_index = 100, .commit_index = 100, .up_seconds = 60}};
        (void)snprintf(nodes[i].name, sizeof(nodes[i].name), "n%zu", i + 1);
    }
    return count;
}

static void all_is_well(void **state)
{
    (void)state;
    for (size_t count = 1; count <= 7; count++) {
        struct cluster_node nodes[7];
        struct cluster_health h;
        cluster_health_judge(nodes, nodes_make(nodes, count), true, &h);
        assert_false(h.is_degraded);
        assert_int_equal(h.voters_up, count);
        assert_int_equal(h.note_count, count == 2);
        assert_int_equal(h.nodes[count - 1].state, CLUSTER_HEALTH_OK);
    }
}

struct trouble_case {
    const char *name;
    struct cluster_node node; /* n3's, but for id, name and membership */
    enum cluster_health_state state;
    const char *reason, *worst, *hint;
};

#define WELL   .is_up = true, .is_member = true, .is_voter = true
#define REPORT .applied_index = 100, .commit_index = 100

static const struct trouble_case troubles[] = {
    {"just not too silent",
     {WELL, .silent_ms = CLUSTER_HEALTH_SILENT_MS, .report = {REPORT}},
     CLUSTER_HEALTH_OK,
     "",
     "",
     ""},
    {"silent",
     {.is_member = true,
      .is_voter = true,
      .silent_ms = 130000,
      .why = "connection refused",
      .report = {REPORT}},
     CLUSTER_HEALTH_DOWN,
     "no heartbeat for 2 min: connection refused",
     "n3 is down: no heartbeat for 2 min: connection refused",
     "presencectl node remove n3"},
    {"hung: the link is there",
     {WELL, .silent_ms = CLUSTER_HEALTH_SILENT_MS + 1, .report = {REPORT}},
     CLUSTER_HEALTH_DOWN,
     "no heartbeat for 5 s",
     "n3 is down: no heartbeat for 5 s",
     "restart n3;"},
    {"killed: the log knows before it is silent for long",
     {.is_member = true,
      .is_voter = true,
      .is_down = true,
      .silent_ms = 300,
      .why = "connection refused",
      .report = {REPORT}},
     CLUSTER_HEALTH_DOWN,
     "no heartbeat for 1 s: connection refused",
     "n3 is down: no heartbeat for 1 s: connection refused",
     "restart n3;"},
    {"a thread hangs",
     {WELL, .is_down = true, .silent_ms = 300,
      .report = {REPORT, .trouble = "a thread is stalled", .hint = "look at its log"}},
     CLUSTER_HEALTH_DOWN,
     "a thread is stalled",
     "n3 is down: a thread is stalled",
     "look at its log"},
    {"just back",
     {WELL, .is_down = true, .silent_ms = 300, .report = {REPORT}},
     CLUSTER_HEALTH_DOWN,
     "still marked as down",
     "",
     "wait"},
    {"never heard",
     {.silent_ms = UINT64_MAX, .why = "no route", .report = {REPORT}},
     CLUSTER_HEALTH_DOWN,
     "no heartbeat yet: no route",
     "n3 is down: no heartbeat yet",
     "restart n3"},
    {"link just broken",
     {.is_member = true, .is_voter = true, .silent_ms = 10, .why = "reset", .report = {REPORT}},
     CLUSTER_HEALTH_DEGRADED,
     "no link: reset",
     "n3: no link",
     "check whether n3 is running"},
    {"says so itself",
     {WELL, .report = {REPORT, .trouble = "disk full", .hint = "free some"}},
     CLUSTER_HEALTH_DEGRADED,
     "disk full",
     "n3: disk full",
     "free some"},
    {"joining",
     {.is_up = true, .report = {REPORT}},
     CLUSTER_HEALTH_DEGRADED,
     "joining: not yet in the Raft configuration",
     "n3: joining",
     "wait"},
    {"leaving",
     {.is_member = true,
      .is_voter = true,
      .is_removed = true,
      .silent_ms = 60000,
      .report = {REPORT}},
     CLUSTER_HEALTH_DEGRADED,
     "removed, but still in the Raft configuration",
     "n3: removed",
     "wait"},
    {"standby",
     {.is_up = true, .is_member = true, .report = {REPORT}},
     CLUSTER_HEALTH_OK,
     "",
     "",
     ""},
    {"far behind",
     {WELL, .report = {REPORT, .behind = 20001}},
     CLUSTER_HEALTH_DEGRADED,
     "20001 log entries behind",
     "",
     "catch up"},
    {"clock ahead",
     {WELL, .clock_ahead_ms = CLUSTER_HEALTH_CLOCK_MS + 1, .report = {REPORT}},
     CLUSTER_HEALTH_DEGRADED,
     "its clock is 2.0 s ahead",
     "n3: its clock",
     "chrony"},
    {"clock late",
     {WELL, .clock_ahead_ms = -90000, .report = {REPORT}},
     CLUSTER_HEALTH_DEGRADED,
     "its clock is 90.0 s late",
     "n3: its clock",
     "chrony"},
};

static void problems_are_reported(void **state)
{
    const struct trouble_case *t = *state;
    struct cluster_node nodes[3];
    struct cluster_health h;
    nodes_make(nodes, 3);
    nodes[2] = t->node;
    memcpy(nodes[2].name, "n3", 3);
    cluster_health_judge(nodes, 3, true, &h);
    assert_int_equal(h.nodes[2].state, t->state);
    assert_string_equal(h.nodes[2].why.text, t->reason);
    assert_int_equal(h.is_degraded, t->state != CLUSTER_HEALTH_OK);
    assert_non_null(strstr(h.worst.text, t->worst));
    assert_non_null(strstr(h.worst.hint, t->hint));
}

static void one_node_is_not_named(void **state)
{
    (void)state;
    struct cluster_node node;
    struct cluster_health h;
    nodes_make(&node, 1);
    (void)snprintf(node.report.trouble, sizeof(node.report.trouble), "disk full");
    cluster_health_judge(&node, 1, false, &h);
    assert_string_equal(h.worst.text, "disk full");
}

static void the_missing_majority_is_named(void **state)
{
    (void)state;
    struct cluster_node nodes[3];
    struct cluster_health h;
    nodes_make(nodes, 3);
    cluster_health_judge(nodes, 3, false, &h);
    assert_string_equal(h.worst.text, "no leader: changes are refused");
    nodes[1].silent_ms = nodes[2].silent_ms = 60000;
    cluster_health_judge(nodes, 3, false, &h);
    assert_string_equal(h.worst.text, "no quorum: 1 of 3 voters is up, changes are refused");
    assert_string_equal(h.worst.hint,
                        "restart: n2 n3; " SERVICES_PROPOSE_RECOVERY_HINT
                        ". If they log \"waiting to join again\", do that on a full node, even "
                        "a waiting one, then run node join on the others");
    assert_string_equal(h.nodes[1].why.hint, "restart n2; " SERVICES_PROPOSE_RECOVERY_HINT);

    nodes[1].is_up = nodes[2].is_up = false;
    (void)snprintf(nodes[1].name_trouble, sizeof(nodes[1].name_trouble),
                   "a.b does not resolve");
    (void)snprintf(nodes[2].why, sizeof(nodes[2].why), "no response");
    cluster_health_judge(nodes, 3, false, &h);
    assert_true(span_has_prefix(span_text(h.worst.hint),
                                SPAN("if n2 runs, correct its host name, which does not "
                                     "resolve; otherwise restart: n2 n3; ")));
    assert_non_null(
        strstr(h.nodes[2].why.hint, "`seeds` in each node file; otherwise restart n3"));
}

static void what_is_missing_by_design_is_noted(void **state)
{
    (void)state;
    struct cluster_node nodes[3];
    struct cluster_health h;
    nodes_make(nodes, 3);
    nodes[1].is_witness = true;
    cluster_health_judge(nodes, 3, true, &h);
    assert_int_equal(h.note_count, 1);
    assert_string_equal(h.notes[0].text, "n2 is a witness: it votes but serves no clients");
    nodes[1].is_voter = false;
    cluster_health_judge(nodes, 3, true, &h);
    assert_non_null(strstr(h.notes[0].text, "does not vote"));
    nodes[1].is_voter = true;
    cluster_health_judge(nodes, 2, true, &h);
    assert_int_equal(h.note_count, 2);
    assert_non_null(strstr(h.notes[0].text, "failover is not automatic"));
    assert_non_null(strstr(h.notes[0].hint, "presencectl node token"));
}

static void a_node_that_has_just_started_waits_for_word(void **state)
{
    (void)state;
    struct cluster_node nodes[3];
    struct cluster_health h;
    nodes_make(nodes, 3);
    nodes[0].report.up_seconds = 1;
    nodes[1].silent_ms = UINT64_MAX;
    cluster_health_judge(nodes, 3, true, &h);
    assert_int_equal(h.nodes[1].state, CLUSTER_HEALTH_DEGRADED);
    assert_string_equal(h.nodes[1].why.text, "no heartbeat yet");
    assert_int_equal(h.nodes[1].trails_by, 0);
}

static void a_pair_with_one_voter_has_one_copy(void **state)
{
    (void)state;
    struct cluster_node nodes[2];
    struct cluster_health h;
    nodes_make(nodes, 2);
    nodes[1].is_voter = false;
    cluster_health_judge(nodes, 2, true, &h);
    assert_string_equal(h.notes[0].text, "new data has one copy: only n1 votes");
    assert_string_equal(h.restart_blocker, h.notes[0].text);

    nodes[1].is_voter = true;
    nodes[1].is_up = false;
    cluster_health_judge(nodes, 2, false, &h);
    assert_true(h.nodes[1].can_take_over);
    assert_non_null(strstr(h.worst.hint, "presencectl node takeover n2"));

    nodes[0].is_voter = false;
    cluster_health_judge(nodes, 2, false, &h);
    assert_true(h.is_quorum_lost);
    assert_false(h.nodes[1].can_take_over);
}

static void who_can_be_spared(void **state)
{
    (void)state;
    struct cluster_node nodes[3];
    nodes_make(nodes, 3);
    assert_true(cluster_health_can_spare(nodes, 3, "n2"));
    nodes[2].silent_ms = 60000;
    assert_true(cluster_health_can_spare(nodes, 3, "n3"));
    assert_false(cluster_health_can_spare(nodes, 3, "n2"));
    assert_true(cluster_health_can_spare(nodes, 2, "n2"));
}

/* Both nodes are linked and report, so only the impairment explains the missing leader. */
static void the_spool_of_a_silent_node_is_noted(void **state)
{
    static struct cluster_node nodes[2] = {
        {.name = "n1", .is_self = true, .is_up = true},
        {.name = "n2", .silent_ms = 60000, .report = {.spooled_count = 12}}};
    static struct cluster_health health;
    (void)state;
    cluster_health_judge(nodes, 2, false, &health);
    assert_true(health.note_count > 0);
    assert_non_null(
        strstr(health.notes[health.note_count - 1].text, "n2 last reported 12 spooled"));
}

static void a_hung_disk_costs_a_pair_its_quorum(void **state)
{
    static struct cluster_node nodes[2] = {
        {.name = "n1", .is_self = true, .is_up = true, .is_member = true, .is_voter = true},
        {.name = "n2",
         .is_up = true,
         .is_member = true,
         .is_voter = true,
         .report = {.impairment = IMPAIRMENT_DISK_HUNG, .is_releasing = true}}};
    static struct cluster_health health;
    const struct impairment_text *text = impairment_text(IMPAIRMENT_DISK_HUNG);
    (void)state;
    (void)snprintf(nodes[1].report.trouble, CLUSTER_TEXT_SIZE, "%s", text->trouble);
    (void)snprintf(nodes[1].report.hint, CLUSTER_TEXT_SIZE, "%s", text->hint);
    cluster_health_judge(nodes, 2, false, &health);
    assert_true(health.is_quorum_lost);
    assert_int_equal(health.nodes[1].state, CLUSTER_HEALTH_DOWN);
    assert_non_null(strstr(health.worst.text, "n2: its disk does not complete writes"));
    assert_non_null(strstr(health.worst.hint, "storage"));
    nodes[1].report.impairment = IMPAIRMENT_STATE_DAMAGED; /* such a node still votes */
    cluster_health_judge(nodes, 2, true, &health);
    assert_int_equal(health.voters_up, 2);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(troubles) + 9];
    for (size_t i = 0; i < COUNT_OF(troubles); i++)
        tests[i] = (struct CMUnitTest){.name = troubles[i].name,
                                       .test_func = problems_are_reported,
                                       .initial_state = UNCONST(&troubles[i])};
    const struct CMUnitTest more[] = {
        cmocka_unit_test(all_is_well),
        cmocka_unit_test(one_node_is_not_named),
        cmocka_unit_test(the_missing_majority_is_named),
        cmocka_unit_test(what_is_missing_by_design_is_noted),
        cmocka_unit_test(a_node_that_has_just_started_waits_for_word),
        cmocka_unit_test(a_pair_with_one_voter_has_one_copy),
        cmocka_unit_test(who_can_be_spared),
        cmocka_unit_test(the_spool_of_a_silent_node_is_noted),
        cmocka_unit_test(a_hung_disk_costs_a_pair_its_quorum),
    };
    memcpy(tests + COUNT_OF(troubles), more, sizeof(more));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
