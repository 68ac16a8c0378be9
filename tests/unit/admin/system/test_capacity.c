/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "admin/system/capacity.h"
#include "base/util/mem.h"

/* Each node holds 100 sessions, and the alarm is at 90%. */
static const struct capacity_case {
    const char *name;
    struct capacity_case_node {
        const char *group; /* NULL: the end */
        uint64_t sessions;
        char kind; /* 'w': witness; 'd': down */
    } nodes[5];
    uint64_t used, total;
    const char *alarms; /* n: node, f: failover, c: cluster */
    const char *first;
} capacity_cases[] = {
    {"at the threshold", {{"", 90, 0}}, 90, 100, "", NULL},
    {"above it", {{"", 91, 0}}, 91, 100, "n", "n1 has 91 client sessions, 91% of"},
    {"pair with room", {{"a", 45, 0}, {"a", 45, 0}}, 90, 200, "", NULL},
    {"survivor too small", {{"a", 60, 0}, {"a", 60, 0}}, 120, 200, "f", "group a"},
    {"another pair's room does not help",
     {{"a", 1, 0}, {"b", 60, 0}, {"a", 1, 0}, {"b", 60, 0}},
     122,
     400,
     "f",
     "group b"},
    {"a witness holds nobody",
     {{"", 60, 0}, {"", 60, 0}, {"", 0, 'w'}},
     120,
     200,
     "f",
     "the remaining nodes would have 120 client sessions, 120%"},
    {"without groups all take over",
     {{"", 60, 0}, {"", 60, 0}, {"", 60, 0}},
     180,
     300,
     "",
     NULL},
    {"a failed node's report is stale",
     {{"a", 95, 0}, {"a", 50, 'd'}},
     95,
     100,
     "n",
     "n1 has 95"},
    {"all full", {{"a", 95, 0}, {"a", 105, 0}}, 200, 200, "nnfc", "n1 has 95"},
};

static void capacity_check_case(const struct capacity_case *row)
{
    struct cluster_node *nodes = mem_zeroed(5, sizeof(*nodes));
    struct capacity *c = mem_zeroed(1, sizeof(*c));
    char alarms[16] = "";
    size_t count = 0;

    for (const struct capacity_case_node *n = row->nodes; n->group; n++, count++) {
        (void)snprintf(nodes[count].name, sizeof(nodes->name), "n%zu", count + 1);
        (void)snprintf(nodes[count].group, sizeof(nodes->group), "%s", n->group);
        nodes[count].is_up = n->kind != 'd';
        nodes[count].is_witness = n->kind == 'w';
        nodes[count].report.session_count = n->sessions;
    }
    c->node_sessions = 100;
    c->alarm_percent = 90;
    capacity_assess(c, nodes, count);
    for (size_t i = 0; i < c->alarm_count; i++)
        alarms[i] = "nfc"[c->alarms[i].scope];
    if (strcmp(alarms, row->alarms) != 0 || c->worst[CAPACITY_CLUSTER].used != row->used ||
        c->worst[CAPACITY_CLUSTER].total != row->total ||
        (row->first && !strstr(c->alarms[0].word.text, row->first)))
        fail_msg("%s: alarms \"%s\": %s", row->name, alarms, c->alarms[0].word.text);
    free(nodes);
    free(c);
}

static void alarms_follow_the_sessions(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(capacity_cases); i++)
        capacity_check_case(&capacity_cases[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(alarms_follow_the_sessions)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
