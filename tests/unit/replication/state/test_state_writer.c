/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/event/loop.h"
#include "base/sys/faults.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/raftdb.h"
#include "replication/state/idle_release.h"
#include "replication/state/state_writer.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_flush.h"
#include "tests/support/tempdir.h"

enum { DEADLINE_MS = 30000, ROW_SIZE = 8 << 10 };

struct home {
    struct tempdir dir;
    struct loop *loop;
    struct raftdb *raftdb;
    struct statedb *statedb;
    struct state_writer *writer;
    unsigned written_count;
    bool is_copied;
    int rc;
};

static void state_was_written(int rc, void *owner)
{
    struct home *h = owner;
    h->written_count++;
    h->rc = rc;
}

static int home_setup(void **state)
{
    struct home *h = mem_zeroed(1, sizeof(*h));
    struct strbuf why = {0};
    char log[96], rows[96];
    tempdir_make(&h->dir);
    (void)snprintf(log, sizeof(log), "%s/raftdb", h->dir.path);
    (void)snprintf(rows, sizeof(rows), "%s/statedb", h->dir.path);
    const struct raftdb_config config = {
        .path = log, .node_id = 1, .node_name = "n1", .may_create = true};
    assert_int_equal(raftdb_open(&config, &h->raftdb, &why), 0);
    assert_int_equal(statedb_open(rows, true, &h->statedb, &why), 0);
    assert_int_equal(loop_new("home", 16, &h->loop), 0);
    loop_set_owner(h->loop, h);
    assert_int_equal(
        state_writer_open(h->statedb, h->raftdb, h->loop, state_was_written, &h->writer), 0);
    strbuf_done(&why);
    *state = h;
    return 0;
}

static int home_teardown(void **state)
{
    struct home *h = *state;
    state_writer_close(h->writer);
    loop_stop(h->loop);
    loop_run(h->loop);
    loop_free(h->loop);
    statedb_close(h->statedb);
    raftdb_close(h->raftdb);
    tempdir_remove(&h->dir);
    free(h);
    return 0;
}

static void turn_until(struct home *h, bool (*is_so)(const struct home *h))
{
    const uint64_t deadline_ms = monoclock_ms() + DEADLINE_MS;
    while (!is_so(h)) {
        (void)uv_run(loop_uv(h->loop), UV_RUN_ONCE);
        assert_true(monoclock_ms() < deadline_ms);
    }
}

/* Commits enough entries to trigger the idle memory release, with one large row each. */
static void commit_rows(struct home *h)
{
    char *value = mem_zeroed(1, ROW_SIZE);
    for (uint64_t index = 1; index <= IDLE_RELEASE_WORTH_MIN; index++) {
        char key[24];
        (void)snprintf(key, sizeof(key), "%llu", (unsigned long long)index);
        struct statedb_batch *b = statedb_batch_begin(h->statedb);
        statedb_put(b, KEYSPACE_USERS, span_text(key), span_of(value, ROW_SIZE));
        assert_int_equal(statedb_batch_commit(b, index, 1), 0);
    }
    free(value);
}

static bool is_written(const struct home *h)
{
    return h->written_count == 1;
}

/* Whether RocksDB has flushed its memtables to table files. */
static bool is_cooled(const struct home *h)
{
    return statedb_size(h->statedb) > 0 && !state_writer_is_busy(h->writer);
}

static void an_idle_writer_flushes_then_releases_memory(void **state)
{
    struct home *h = *state;
    commit_rows(h);
    assert_true(statedb_flush_size(h->statedb) > (size_t)IDLE_RELEASE_WORTH_MIN * ROW_SIZE);
    turn_until(h, is_written);
    assert_int_equal(h->rc, 0);
    assert_int_equal(statedb_flush_size(h->statedb), 0);
    assert_int_equal(statedb_get_flushed(h->statedb)->index, IDLE_RELEASE_WORTH_MIN);
    turn_until(h, is_cooled);
    assert_int_equal(h->written_count, 1); /* the release is not reported as a flush */
    struct strbuf value = {0};
    assert_int_equal(statedb_get(statedb_view(h->statedb), KEYSPACE_USERS, SPAN("7"), &value),
                     1);
    assert_int_equal(value.size, ROW_SIZE);
    strbuf_done(&value);
}

static void a_write_error_is_reported(void **state)
{
    struct home *h = *state;
    commit_rows(h);
    assert_int_equal(faults_arm("statedb.write", 1, 1), 0);
    state_writer_flush(h->writer);
    state_writer_flush(h->writer); /* one at a time */
    turn_until(h, is_written);
    assert_int_equal(h->rc, ERR_STORAGE);
    faults_reset();
}

static void state_was_copied(int rc, void *arg)
{
    struct home *h = arg;
    h->is_copied = true;
    h->rc = rc;
}

static bool is_copied(const struct home *h)
{
    return h->is_copied;
}

/* During a copy the database counts as busy, even with nothing to flush, so that no snapshot
 * replaces it. */
static void the_state_is_busy_while_it_is_copied(void **state)
{
    struct home *h = *state;
    char path[96];
    (void)snprintf(path, sizeof(path), "%s/copy", h->dir.path);
    commit_rows(h);
    assert_int_equal(statedb_flush_all(h->statedb), 0);
    assert_true(state_writer_copy(h->writer, path, state_was_copied, h));
    assert_true(statedb_flush_is_busy(h->statedb));
    assert_false(state_writer_copy(h->writer, path, state_was_copied, h));
    turn_until(h, is_copied);
    assert_int_equal(h->rc, 0);
    assert_false(statedb_flush_is_busy(h->statedb));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_idle_writer_flushes_then_releases_memory, home_setup,
                                        home_teardown),
        cmocka_unit_test_setup_teardown(a_write_error_is_reported, home_setup, home_teardown),
        cmocka_unit_test_setup_teardown(the_state_is_busy_while_it_is_copied, home_setup,
                                        home_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
