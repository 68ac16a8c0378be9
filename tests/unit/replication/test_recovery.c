/* SPDX-License-Identifier: Apache-2.0 */
/* Offline recovery of a node whose cluster has lost its quorum. */
#include "tests/support/unit.h"

#include "base/util/mem.h"
#include "replication/log/raftdb.h"
#include "replication/raft/membership.h"
#include "replication/read/read_node.h"
#include "replication/recovery.h"
#include "replication/replica.h"
#include "tests/support/store.h"
#include "tests/support/tempdir.h"

enum { SELF = 1, OTHERS = 2, USERS = 1500, LIMIT_MS = 10000 };

struct world {
    struct tempdir dir;
    struct replica_config config;
    uint64_t last_index;
};

/* Writes the log of node 1 of three. No state is flushed, and the last entries may be
 * uncommitted. */
static void write_log(struct world *w, struct span entries, bool is_alone)
{
    struct raftdb *db = NULL;
    struct strbuf why = {0}, members = {0};
    struct membership m = {.count = 0};
    char path[96];
    (void)snprintf(path, sizeof(path), "%s/raftdb", w->dir.path);
    const struct raftdb_config config = {
        .path = path, .node_id = SELF, .node_name = "n1", .may_create = true};
    assert_int_equal(raftdb_open(&config, &db, &why), 0);
    for (uint64_t id = SELF; id <= (is_alone ? SELF : SELF + OTHERS); id++)
        (void)membership_set(&m, id, MEMBERSHIP_VOTER);
    membership_format(&m, &members);
    assert_int_equal(
        raftdb_write_vote(db, &(struct log_record_vote){.term = 4, .voted_for = 2}), 0);
    struct log_record record = {
        .term = 1, .type = CONSENSUS_CHANGE, .payload = strbuf_span(&members)};
    raftdb_batch_put(db, ++w->last_index, &record);
    record.type = CONSENSUS_COMMAND;
    while (entries.size > 0) { /* lines of hexadecimal digits */
        struct strbuf bytes = {0};
        const size_t size = span_index(entries, '\n');
        for (size_t i = 0; i < size; i += 2) {
            const char digits[] = {entries.ptr[i], entries.ptr[i + 1], '\0'};
            strbuf_add_byte(&bytes, (char)strtoul(digits, NULL, 16));
        }
        record.payload = strbuf_span(&bytes);
        record.term = 3;
        raftdb_batch_put(db, ++w->last_index, &record);
        strbuf_done(&bytes);
        entries = span_from(entries, size + 1);
    }
    assert_int_equal(raftdb_batch_commit(db), 0);
    raftdb_close(db);
    strbuf_done(&members);
    strbuf_done(&why);
}

static void add_nodes(struct store *s, int role)
{
    for (uint64_t id = SELF + 1; id <= SELF + OTHERS; id++) {
        (void)store_token(s, (char)('a' + id), 3600);
        (void)store_join(s, (char)('a' + id), id, id == 2 ? "n2" : "n3", role);
    }
}

static void world_open(struct world *w, size_t user_count, bool is_alone)
{
    struct store s;
    struct strbuf log = {0};
    *w = (struct world){.last_index = 0};
    tempdir_make(&w->dir);
    w->config = (struct replica_config){.data_dir = w->dir.path,
                                        .node_name = "n1",
                                        .node_id = SELF,
                                        .seed = 7,
                                        .free_space_min = 1 << 20};
    store_open(&s);
    s.log = &log;
    (void)store_init(&s);
    add_nodes(&s, STORE__NODE_ROLE__NODE_FULL);
    for (size_t i = 0; i < user_count; i++) {
        char name[64];
        (void)snprintf(name, sizeof(name), "u%zu@demo.example", i);
        (void)store_user(&s, name);
    }
    store_close(&s);
    write_log(w, strbuf_span(&log), is_alone);
    strbuf_done(&log);
}

static int recover(const struct world *w, struct recovery_report *ret_report,
                   struct strbuf *why)
{
    struct recovery *r = NULL;
    int rc = recovery_open(&w->config, 0, &r, why);
    if (rc < 0)
        return rc;
    recovery_describe(r, ret_report);
    assert_string_equal(ret_report->domain, "demo.example");
    assert_int_equal(ret_report->lost_count, OTHERS);
    assert_string_equal(ret_report->lost[0], "n2");
    assert_string_equal(ret_report->lost[1], "n3");
    rc = recovery_commit(r, why);
    recovery_close(r);
    return rc;
}

static void store_failed(int rc, const char *why, void *arg)
{
    (void)arg;
    fail_msg("%s: %s", err_name(rc), why);
}

static void assert_node(const struct statedb_view *view, uint64_t id, bool is_lost)
{
    Store__NodeRow *row = NULL;
    assert_int_equal(read_node(view, id, &row), 1);
    assert_int_equal(row->is_removed, is_lost);
    assert_int_equal(row->is_lost, is_lost);
    store__node_row__free_unpacked(row, NULL);
}

static void the_survivor_leads_with_its_whole_log(void **state)
{
    (void)state;
    struct world w;
    struct strbuf why = {0};
    struct recovery_report report;
    struct replica *r = NULL;
    struct replica_status status;
    Store__UserRow *user = NULL;
    const struct replica_events events = {.failed = store_failed};
    world_open(&w, USERS, false);
    assert_int_equal(recover(&w, &report, &why), 0);
    assert_int_equal(report.last_index, w.last_index);
    assert_int_equal(report.last_term, 3);
    for (int life = 0; life < 2; life++) {
        assert_int_equal(replica_open(&w.config, &events, &r, &why), 0);
        replica_status(r, &status);
        for (int ms = 0; !status.is_ready && ms < LIMIT_MS; ms++) {
            uv_sleep(1);
            replica_status(r, &status);
        }
        assert_true(status.is_leader && status.is_ready && status.term > 4);
        const struct statedb_view *view = replica_view(r);
        assert_int_equal(read_user(view, SPAN("u1499@demo.example"), &user), 1);
        store__user_row__free_unpacked(user, NULL);
        assert_node(view, SELF, false);
        assert_node(view, SELF + 1, true);
        assert_node(view, SELF + 2, true);
        replica_free(r);
    }
    struct recovery *again = NULL;
    assert_int_equal(recovery_open(&w.config, 0, &again, &why), ERR_INVALID);
    assert_non_null(strstr(why.data, "already the only voter"));
    strbuf_done(&why);
    tempdir_remove(&w.dir);
}

static void inspecting_changes_nothing(void **state)
{
    (void)state;
    struct world w;
    struct strbuf why = {0};
    struct recovery *r = NULL;
    struct recovery_report report;
    world_open(&w, 1, false);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(recovery_open(&w.config, 0, &r, &why), 0);
        recovery_describe(r, &report);
        assert_int_equal(report.last_index, w.last_index);
        recovery_close(r);
    }
    strbuf_done(&why);
    tempdir_remove(&w.dir);
}

static void needless_or_impossible_recovery_is_refused(void **state)
{
    (void)state;
    struct world w;
    struct strbuf why = {0};
    struct recovery *r = NULL;
    world_open(&w, 1, true);
    assert_int_equal(recovery_open(&w.config, 0, &r, &why), ERR_INVALID);
    assert_non_null(strstr(why.data, "already the only voter"));
    w.config.node_id = 7;
    assert_int_equal(recovery_open(&w.config, 0, &r, &why), ERR_FOREIGN);
    w.config.data_dir = "/nonexistent";
    assert_true(recovery_open(&w.config, 0, &r, &why) < 0);
    strbuf_done(&why);
    tempdir_remove(&w.dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_survivor_leads_with_its_whole_log),
        cmocka_unit_test(inspecting_changes_nothing),
        cmocka_unit_test(needless_or_impossible_recovery_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
