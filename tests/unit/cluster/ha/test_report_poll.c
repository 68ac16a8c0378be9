/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/report_poll.h"

#include "cluster/ha/node_view.h"
#include "cluster/link/link_context.h"
#include "tests/support/linkworld.h"

static const struct rpc_method method = {.path = REPORT_POLL_PATH,
                                         .in = &link__report_request__descriptor,
                                         .out = &link__live__descriptor,
                                         .role = (enum rpc_role)LINK_SERVER_ROLE_NODE,
                                         .handle = report_poll_answer};

/* Node 2 does not call node 1. */
static void an_overdue_report_is_fetched(void **state)
{
    static struct linkworld w;
    static struct node_view view = {.self = 1};
    static const struct rpc_table table = {&method, 1};
    const struct cluster_report theirs = {.term = 7, .is_serving = true}, sent = {.term = 8};
    struct link_context context = {.report = &theirs};
    struct linkworld_node *caller = &w.nodes[0], *other = &w.nodes[1];
    (void)state;
    linkworld_open(&w);
    linkworld_stop(&w, 1);
    other->is_closed = false;
    assert_int_equal(links_open(&(struct links_config){.loop = other->loop,
                                                       .address = "127.0.0.1",
                                                       .port = other->port,
                                                       .product = "presenced test",
                                                       .table = &table,
                                                       .context = &context,
                                                       .events = &linkworld_events,
                                                       .arg = other},
                                &other->links),
                     0);
    linkworld_enroll(&w, 1);
    linkworld_introduce(&w, 0, 1);
    LINKWORLD_UNTIL(&w, links_is_up(caller->links, 2));
    (void)node_view_link(&view, 2, true, "");
    const struct node_view_sighting *seen = node_view_sighting(&view, 2);

    report_poll_look(&view, caller->links, caller->loop);
    LINKWORLD_UNTIL(&w, seen->report.is_polled);
    assert_true(seen->report.term == 7 && seen->report.is_serving);

    /* A report that arrives by itself outranks the answer to a request that is under way. */
    report_poll_look(&view, caller->links, caller->loop);
    node_view_report(&view, 2, &sent, 0, seen->heard_ms + 1);
    const uint64_t until_ms = monoclock_ms() + 200;
    LINKWORLD_UNTIL(&w, monoclock_ms() > until_ms);
    assert_true(seen->report.term == 8 && !seen->report.is_polled);
    linkworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_overdue_report_is_fetched)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
