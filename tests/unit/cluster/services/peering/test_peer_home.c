/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/store_pair.h"

#include "base/util/cleanup.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/peering/peer_home.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/object/object_rules.h"

/* Adds a telephony cluster with one node, and its gateway. */
static void add_telephony(struct cluster *c, const char *name, const char *address,
                          const char *node)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__TelephonyCluster *cluster = OBJECT_NEW(kinds_telephony_cluster, &c->s.arena);
    Admin__PresenceGateway *gateway = OBJECT_NEW(kinds_phone_gateway, &c->s.arena);
    char *server = UNCONST(node);

    cluster->name = gateway->name = UNCONST(name);
    cluster->address = gateway->address = UNCONST(address);
    cluster->servers = &server;
    cluster->n_servers = 1;
    (void)object_batch_put(&batch, &kinds_telephony_cluster, cluster, OBJECT_BATCH_CREATE);
    (void)object_batch_put(&batch, &kinds_phone_gateway, gateway, OBJECT_BATCH_CREATE);
    (void)store_apply(&c->s, object_batch_command(&batch));
}

static int set_up(void **state)
{
    Store__PeerChange change = STORE_PEER_STEP(IDENTITY, 0);
    Store__PeeringRow identity = STORE__PEERING_ROW__INIT;

    (void)state;
    identity.certificate = identity.key = UNCONST("PEM");
    change.identity = &identity;
    for (struct cluster *c = &east; c; c = c == &east ? &west : NULL) {
        empty(c);
        (void)store_init(&c->s);
        (void)store_upgrade(&c->s);
        (void)store_peer_apply(&c->s, change);
    }
    add_telephony(&east, "t1", "t1.test", "192.0.2.1");
    add_telephony(&east, "t2", "t2.test", "192.0.2.2");
    add_telephony(&east, "t3", "t3.test", "192.0.2.3");
    add_telephony(&west, "first", "T1.test", "192.0.2.11");
    add_telephony(&west, "second", "alias.test", "192.0.2.2");
    return 0;
}

static void any_common_host_identifies_a_system(void **state)
{
    struct arena *arena = &east.s.arena;
    Peering__Features features = {.home = peer_home_own(view(&west), arena)};
    const Store__PeerRow peer = {.features = &features};

    (void)state;
    assert_string_equal(peer_home_missing_clusters(view(&east), &peer, arena), "t3");
    assert_string_equal(peer_home_missing_gateways(view(&east), &peer, "", arena), "t2, t3");
    assert_string_equal(peer_home_missing_gateways(view(&east), &peer, "t1", arena), "");
}

static void an_earlier_release_gets_general_advice(void **state)
{
    CLEANUP(strbuf_done) struct strbuf advice = {0};
    const Admin__EndUser user = ADMIN__END_USER__INIT;

    (void)state;
    peer_home_advise(view(&east), &(Store__PeerRow){.name = UNCONST("eu")}, &user, &advice);
    assert_non_null(strstr(advice.data, "eu has an earlier release"));
    assert_null(strstr(advice.data, "lacks"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(any_common_host_identifies_a_system, set_up),
        cmocka_unit_test_setup(an_earlier_release_gets_general_advice, set_up),
    };
    return cmocka_run_group_tests(tests, open_stores, close_stores);
}
