/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/address_gossip.h"

#include "cluster/ha/node_view.h"
#include "tests/support/linkworld.h"

static void received(struct linkworld_node *n, uint64_t from, struct span message)
{
    (void)from;
    n->got_count++;
    address_gossip_received(n->links, message);
}

/* Node 1 reaches both others. Node 2 has a former address of node 3, which misses nobody. */
static void a_verified_address_goes_to_the_node_that_lacks_it(void **state)
{
    static const char *const here[] = {"127.0.0.1"}, *const former[] = {"127.0.0.2"};
    static struct linkworld w;
    static struct node_view view = {.self = 1};
    (void)state;
    linkworld_open(&w);
    struct links *hub = w.nodes[0].links;
    const struct links_peer peers[] = {
        {.id = 2, .addresses = here, .address_count = 1, .port = w.nodes[1].port},
        {.id = 3, .addresses = here, .address_count = 1, .port = w.nodes[2].port},
        {.id = 3, .addresses = former, .address_count = 1, .port = w.nodes[2].port}};
    w.nodes[1].received = w.nodes[2].received = received;
    links_set_peers(hub, peers, 2);
    links_set_peers(w.nodes[1].links, &peers[2], 1);
    LINKWORLD_UNTIL(&w, links_is_up(hub, 2) && links_is_up(hub, 3) && w.nodes[1].downs > 0);
    (void)node_view_link(&view, 2, true, "");
    (void)node_view_link(&view, 3, true, "");
    node_view_report(&view, 3, &(struct cluster_report){.reached = {1, 2}, .reached_count = 2},
                     0, 1);

    address_gossip_received(w.nodes[1].links, SPAN("\xff not a message"));
    address_gossip_send(&view, hub);
    LINKWORLD_UNTIL(&w, links_is_up(w.nodes[1].links, 3));
    assert_true(w.nodes[1].got_count == 1 && w.nodes[2].got_count == 0);
    linkworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_verified_address_goes_to_the_node_that_lacks_it)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
