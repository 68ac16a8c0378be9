/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/checkpoint_tail.h"
#include "replication/snapshot/checkpoint.h"
#include "tests/support/replicatorworld.h"

static void a_copy_gets_the_entries_that_a_crashed_node_cannot_apply(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct node *n = &w->nodes[0];
    struct checkpoint_tail tail = {0};
    struct strbuf path = {0}, manifest = {0}, why = {0};
    struct statedb *copy = NULL;
    Store__Checkpoint about;
    propose_many(w, n, 20);
    const struct statedb_applied acknowledged = *statedb_get_applied(n->statedb);
    node_kill(&w->nodes[1]);
    node_kill(n);
    node_start(w, 1, false, 1001);
    world_pass(w, 1000);

    strbuf_printf(&path, "%s/copy", n->dir);
    assert_int_equal(statedb_flush_all(n->statedb), 0);
    assert_int_equal(statedb_checkpoint(n->statedb, path.data), 0);
    replicator_describe_state(n->replicator, &about);
    checkpoint_format(&about, &manifest);
    assert_int_equal(checkpoint_tail_read(&tail, n->replicator), 0);
    assert_true(tail.count >= 20);
    assert_int_equal(checkpoint_tail_apply(&tail, path.data, &manifest), 0);

    Store__Checkpoint *after =
        store__checkpoint__unpack(NULL, manifest.size, (const uint8_t *)manifest.data);
    assert_int_equal(after->index, acknowledged.index);
    assert_int_equal(after->hash, acknowledged.hash);
    assert_int_equal(tail.level, COMMAND_LEVEL);
    assert_int_equal(statedb_open(path.data, false, &copy, &why), 0);
    assert_memory_equal(statedb_get_applied(copy), &acknowledged, sizeof(acknowledged));
    assert_int_equal(statedb_index(n->statedb), about.index);

    statedb_close(copy);
    checkpoint_free(after);
    strbuf_done(&path);
    strbuf_done(&manifest);
    strbuf_done(&why);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copy_gets_the_entries_that_a_crashed_node_cannot_apply),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
