/* SPDX-License-Identifier: Apache-2.0 */
/* Startup after a crash at each step of installing a snapshot. */
#include "tests/support/unit.h"

#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/faults.h"
#include "base/util/err.h"
#include "replication/log/raftdb.h"
#include "replication/state/statedb_dir.h"
#include "tests/support/tempdir.h"

enum { STATE_OLD = 'o', STATE_NEW = 'n', STATE_NONE = '-' };

struct place {
    struct tempdir dir;
    struct raftdb *raftdb;
};

static void path_in(const struct place *p, const char *name, char path[128])
{
    (void)snprintf(path, 128, "%s/%s", p->dir.path, name);
}

static void make(const struct place *p, const char *name, char what)
{
    char path[128], file[160];
    path_in(p, name, path);
    assert_int_equal(mkdir(path, 0700), 0);
    (void)snprintf(file, sizeof(file), "%s/%c", path, what);
    assert_int_equal(mkdir(file, 0700), 0);
}

static char state_at(const struct place *p, const char *name)
{
    char path[128], file[160];
    path_in(p, name, path);
    (void)snprintf(file, sizeof(file), "%s/%c", path, STATE_NEW);
    if (access(file, F_OK) == 0)
        return STATE_NEW;
    return access(path, F_OK) == 0 ? STATE_OLD : STATE_NONE;
}

static void open_place(struct place *p)
{
    char path[128];
    struct strbuf why = {0};
    tempdir_make(&p->dir);
    path_in(p, "raftdb", path);
    const struct raftdb_config config = {
        .path = path, .node_id = 1, .node_name = "n", .may_create = true};
    assert_int_equal(raftdb_open(&config, &p->raftdb, &why), 0);
    strbuf_done(&why);
}

static void close_place(struct place *p)
{
    raftdb_close(p->raftdb);
    tempdir_remove(&p->dir);
}

static void say_aside(const struct place *p)
{
    const struct log_record_snapshot snapshot = {
        .index = 7, .term = 1, .first_index = 8, .configuration = SPAN("m")};
    raftdb_batch_install(p->raftdb, &snapshot);
    assert_int_equal(raftdb_batch_commit(p->raftdb), 0);
}

struct crash {
    const char *name;
    bool is_logged;
    char state, aside; /* directories left by the crash */
    char expected;     /* the state after the restart */
};

static const struct crash crashes[] = {
    {"never began", false, STATE_OLD, STATE_NONE, STATE_OLD},
    {"before the log was written", false, STATE_OLD, STATE_NEW, STATE_OLD},
    {"while both directories existed", true, STATE_OLD, STATE_NEW, STATE_NEW},
    {"after the old one was removed", true, STATE_NONE, STATE_NEW, STATE_NEW},
    {"after it was renamed", true, STATE_NEW, STATE_NONE, STATE_NEW},
};

static void the_next_start_completes_the_install(void **state)
{
    const struct crash *c = *state;
    struct place p;
    struct strbuf why = {0};
    uint64_t index = 0;
    open_place(&p);
    if (c->state != STATE_NONE)
        make(&p, "statedb", c->state);
    if (c->aside != STATE_NONE)
        make(&p, "statedb-7", c->aside);
    make(&p, "statedb-3", STATE_OLD); /* stale directories */
    make(&p, "checkpoint-5", STATE_OLD);
    make(&p, "pull", STATE_OLD);
    if (c->is_logged)
        say_aside(&p);
    assert_int_equal(statedb_dir_settle(p.dir.path, p.raftdb, &why), 0);
    assert_int_equal(state_at(&p, "statedb"), c->expected);
    assert_int_equal(state_at(&p, "statedb-7"), STATE_NONE);
    assert_int_equal(state_at(&p, "statedb-3"), STATE_NONE);
    assert_int_equal(state_at(&p, "checkpoint-5"), STATE_NONE);
    assert_int_equal(state_at(&p, "pull"), STATE_OLD); /* kept to resume the download */
    assert_int_equal(raftdb_get_aside(p.raftdb, &index), 0);
    assert_int_equal(index, 0);
    strbuf_done(&why);
    close_place(&p);
}

static void a_failed_log_write_is_retried_on_the_next_start(void **state)
{
    (void)state;
    struct place p;
    struct strbuf why = {0};
    open_place(&p);
    make(&p, "statedb-7", STATE_NEW);
    say_aside(&p);
    assert_int_equal(faults_arm("raftdb.write", 1, 1), 0);
    assert_int_equal(statedb_dir_settle(p.dir.path, p.raftdb, &why), ERR_STORAGE);
    assert_non_null(strstr(why.data, "cannot record the state directory"));
    faults_reset();
    assert_int_equal(statedb_dir_settle(p.dir.path, p.raftdb, &why), 0);
    assert_int_equal(state_at(&p, "statedb"), STATE_NEW);
    strbuf_done(&why);
    close_place(&p);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(crashes) + 1];
    for (size_t i = 0; i < COUNT_OF(crashes); i++)
        tests[i] = (struct CMUnitTest){.name = crashes[i].name,
                                       .test_func = the_next_start_completes_the_install,
                                       .initial_state = UNCONST(&crashes[i])};
    tests[COUNT_OF(crashes)] =
        (struct CMUnitTest)cmocka_unit_test(a_failed_log_write_is_retried_on_the_next_start);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
