/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/join/rejoin.h"

#include "base/util/cleanup.h"
#include "tests/support/clusterworld.h"

enum { NEW_ID = 4711 };

static void ignore(const char *why)
{
    (void)why;
}

/* Asks with the files of node `at`. says: a part of the reason or the hint. */
static void assert_rejoin(const struct clusterworld *w, size_t at, uint64_t id, int rc,
                          const char *says)
{
    static const char *const addresses[] = {"127.0.0.1"};
    CLEANUP(strbuf_done) struct strbuf why = {0}, hint = {0};
    struct tempdir staging;
    tempdir_make(&staging);
    const struct join_client_self self = {.data_dir = staging.path,
                                          .node_id = id,
                                          .node_name = w->nodes[at].name,
                                          .addresses = addresses,
                                          .address_count = 1,
                                          .port = 1,
                                          .version = "test 1"};
    assert_int_equal(rejoin_run(w->nodes[at].dir.path, self, ignore, &why, &hint), rc);
    strbuf_add(&why, strbuf_span(&hint));
    if (!strstr(why.data, says))
        fail_msg("\"%s\" does not say \"%s\"", why.data, says);
    tempdir_remove(&staging);
}

static void grow(struct clusterworld *w, size_t at)
{
    clusterworld_start(w, at);
    clusterworld_add(w, at);
    CLUSTERWORLD_UNTIL(w, clusterworld_voters(w, 0) == at + 1 &&
                              clusterworld_voters(w, 1) == at + 1 &&
                              clusterworld_voters(w, at) == at + 1);
}

static void only_a_member_that_is_down_joins_again(void **state)
{
    struct clusterworld w;
    (void)state;
    clusterworld_open(&w);
    clusterworld_start(&w, 0);
    clusterworld_found(&w);
    assert_false(rejoin_has_members(w.nodes[0].dir.path));
    grow(&w, 1);
    assert_rejoin(&w, 1, NEW_ID, ERR_DENIED, "duplicate");
    clusterworld_stop(&w, 1);
    assert_rejoin(&w, 1, NEW_ID, ERR_DENIED, "--recover-lost-majority");

    clusterworld_start(&w, 1);
    grow(&w, 2);
    clusterworld_stop(&w, 2);
    assert_rejoin(&w, 2, NEW_ID, 0, "");
    assert_rejoin(&w, 2, NEW_ID + 1, 0, ""); /* as after a crash before the answer was saved */
    clusterworld_remove(&w, 0, "n3");
    assert_rejoin(&w, 2, NEW_ID + 2, ERR_FOREIGN, "removed");
    clusterworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_member_that_is_down_joins_again)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
