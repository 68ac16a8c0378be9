/* SPDX-License-Identifier: Apache-2.0 */
/* The store's metrics in the Prometheus output. */
#include "tests/support/unit.h"

#include <string.h>

#include "base/sys/metric.h"
#include "replication/log/store_metrics.h"

static void recorded_values_are_rendered(void **state)
{
    (void)state;
    struct store_metrics m;
    struct strbuf out = {0};

    store_metrics_init(&m);
    store_metrics_note(&m, STORE_METRICS_COMMITTED, 3);
    store_metrics_note(&m, STORE_METRICS_REFUSED, 1);
    store_metrics_took(m.commit_seconds, 1000000, 1250000);
    store_metrics_took(m.fsync_seconds, 5, 5);
    metric_render(&out, false);
    assert_non_null(
        strstr(out.data, "presenced_raft_proposals_total{result=\"committed\"} 3\n"));
    assert_non_null(strstr(out.data, "presenced_raft_proposals_total{result=\"refused\"} 1\n"));
    assert_non_null(strstr(out.data, "presenced_raft_proposals_total{result=\"unknown\"} 0\n"));
    assert_non_null(strstr(out.data, "presenced_raft_commit_seconds_sum 0.25\n"));
    assert_non_null(strstr(out.data, "presenced_raft_fsync_seconds_count 1\n"));
    strbuf_done(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(recorded_values_are_rendered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
