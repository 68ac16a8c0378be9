/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <presenced/link/v1/link.pb-c.h>

#include "base/util/err.h"
#include "cluster/cluster.h"
#include "cluster/ha/health_report.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

static void a_report_round_trips(void **state)
{
    (void)state;
    struct strbuf bytes = {0};
    uint64_t now_us = 0;
    const struct cluster_report sent = {.applied_index = 7,
                                        .epoch = 3,
                                        .is_ready = true,
                                        .disk_free = 1ULL << 40,
                                        .check_hash = UINT64_MAX,
                                        .reached = {UINT64_MAX, 5},
                                        .reached_count = 2,
                                        .stall_ms = 2000,
                                        .gone = {5, 6},
                                        .gone_count = 2,
                                        .version = "1.2",
                                        .trouble = "the disk is full"};
    struct cluster_report parsed;
    health_report_pack(&sent, 99, &bytes);
    assert_int_equal(health_report_unpack(strbuf_span(&bytes), &parsed, &now_us), 0);
    assert_true(parsed.applied_index == 7 && parsed.epoch == 3 && parsed.is_ready);
    assert_true(parsed.disk_free == 1ULL << 40 && parsed.check_hash == UINT64_MAX);
    assert_true(parsed.stall_ms == 2000 && parsed.gone_count == 2 && parsed.gone[1] == 6);
    assert_string_equal(parsed.version, "1.2");
    assert_string_equal(parsed.trouble, "the disk is full");
    assert_true(parsed.reached_count == 2 && parsed.reached[0] == UINT64_MAX);
    assert_int_equal(parsed.reached[1], 5);
    assert_int_equal(now_us, 99);
    strbuf_done(&bytes);
}

static void a_report_is_filled_from_the_replica_status(void **state)
{
    (void)state;
    struct cluster_report report;
    const struct replica_status status = {.epoch = 3, .applied_index = 7, .disk_free = 9};
    memset(&report, 1, sizeof(report));
    health_report_fill(&status, "1.2", &report);
    assert_true(report.epoch == 3 && report.applied_index == 7 && report.disk_free == 9);
    assert_string_equal(report.version, "1.2");
    assert_true(report.reached_count == 0 && report.trouble[0] == '\0');
}

static void other_messages_are_rejected(void **state)
{
    static const struct span others[] = {{"", 0}, {"\x12\1x", 3}, {"\x0a\5x", 3}};
    (void)state;
    struct cluster_report parsed;
    uint64_t now_us = 0;
    for (size_t i = 0; i < COUNT_OF(others); i++)
        assert_int_equal(health_report_unpack(others[i], &parsed, &now_us), ERR_PROTOCOL);
}

static void an_oversized_node_list_is_truncated(void **state)
{
    (void)state;
    struct strbuf bytes = {0};
    uint64_t now_us = 0, reached[CLUSTER_NODES_MAX + 1] = {0};
    struct cluster_report parsed;
    Link__Live live = LINK__LIVE__INIT;
    Link__NodeReport report = LINK__NODE_REPORT__INIT;
    report.reached = reached;
    report.n_reached = COUNT_OF(reached);
    live.body_case = LINK__LIVE__BODY_REPORT;
    live.report = &report;
    rpc_message_pack(&live.base, &bytes);
    assert_int_equal(health_report_unpack(strbuf_span(&bytes), &parsed, &now_us), 0);
    assert_int_equal(parsed.reached_count, CLUSTER_NODES_MAX);
    strbuf_done(&bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_report_round_trips),
        cmocka_unit_test(a_report_is_filled_from_the_replica_status),
        cmocka_unit_test(other_messages_are_rejected),
        cmocka_unit_test(an_oversized_node_list_is_truncated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
