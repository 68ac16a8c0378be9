/* SPDX-License-Identifier: Apache-2.0 */
/* Which parts of a cluster's state a restore carries over into the new cluster. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "presenced/store/v1/restore_store.pb-c.h"
#include "proto/rpc/object/kinds_access.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/membership.h"
#include "replication/read/read_node.h"
#include "replication/read/read_object.h"
#include "replication/snapshot/backup_restore.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_flush.h"
#include "tests/support/store_peer.h"

enum { NEW_NODE = 9 };

struct world {
    struct store former;
    struct statedb *db; /* the restored state */
    Store__Checkpoint about;
    struct strbuf why;
    bool is_isolated;
};

static struct strbuf founding(struct store *s, const char *domain, uint64_t stamp_us,
                              bool is_isolated)
{
    struct strbuf entry = {0};
    Store__ClusterInit c = STORE__CLUSTER_INIT__INIT;
    c.cluster_id = store_bytes("fedcba9876543210");
    c.domain = store_text(s, domain);
    c.node_id = NEW_NODE;
    c.node_name = store_text(s, "fresh");
    c.node = store_node_data(s, "");
    backup_restore_founding(&entry, STORE_COMMAND(CLUSTER_INIT, cluster_init, &c), stamp_us,
                            is_isolated);
    return entry;
}

/* Builds a two-node cluster with users, sessions, a message, tokens and a CA. */
static void live(struct store *s)
{
    store_populate(s);
    (void)store_token(s, 't', 3600);
    (void)store_join(s, 't', 2, "n2", STORE__NODE_ROLE__NODE_FULL);
    (void)store_authority(s, "0123456789abcdef0123456789abcdef", "");
    (void)store_token_put(s, STORE_ALICE, 'p', 30);
    (void)store_subscribe(s, STORE_ALICE, STORE_BOB, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
    (void)store_bind(s, 'a', STORE_ALICE, "phone", true);
    (void)store_bind(s, 'b', STORE_BOB, "desk", false);
    (void)store_message(
        s, (struct store_message){
               .from = STORE_ALICE "/phone", .to = STORE_BOB, .session = 'a', .n = 1});
}

static int refound(struct world *w, const char *domain, uint64_t stamp_us)
{
    struct store *s = &w->former;
    struct statedb_disk *base = NULL, *next = NULL;
    char path[96];
    const struct statedb_applied *applied = statedb_get_applied(s->db);
    store__checkpoint__init(&w->about);
    w->about.index = applied->index;
    w->about.term = applied->term;
    w->about.stamp_us = s->stamp_us;
    assert_int_equal(statedb_flush_all(s->db), 0);
    statedb_close(s->db);
    s->db = NULL;
    (void)snprintf(path, sizeof(path), "%s/statedb", s->path);
    assert_int_equal(statedb_disk_open(path, false, &base, &w->why), 0);
    struct strbuf entry = founding(s, domain, stamp_us, w->is_isolated);
    const int rc =
        backup_restore_run(s->path, strbuf_span(&entry), base, &w->about, &next, &w->why);
    strbuf_done(&entry);
    if (rc < 0)
        return rc;
    assert_true(next->applied.index == w->about.index);
    assert_true(next->applied.hash == w->about.hash);
    (void)snprintf(path, sizeof(path), "%s", next->path);
    statedb_disk_close(next);
    assert_int_equal(statedb_open(path, false, &w->db, &w->why), 0);
    return 0;
}

static void world_close(struct world *w)
{
    statedb_close(w->db);
    free(w->about.configuration.data);
    strbuf_done(&w->why);
    store_close(&w->former);
}

static size_t rows_of(const struct statedb_view *view, enum keyspace_cf cf)
{
    struct statedb_scan *scan = NULL;
    struct span key, value;
    size_t count = 0;
    assert_int_equal(statedb_scan_open(view, cf, SPAN(""), SPAN_NONE, false, &scan), 0);
    while (statedb_scan_next(scan, &key, &value))
        count++;
    assert_int_equal(statedb_scan_close(scan), 0);
    return count;
}

static void user_data_is_kept_and_cluster_identity_is_replaced(void **state)
{
    (void)state;
    struct world w = {.db = NULL};
    live(&w.former);
    const uint64_t before = w.former.index;
    assert_int_equal(refound(&w, "demo.example", w.former.stamp_us + 5), 0);
    const struct statedb_view *view = statedb_view(w.db);
    Store__ClusterRow *cluster = NULL;
    size_t node_count = 0;
    assert_int_equal(read_cluster(view, &cluster), 1);
    assert_memory_equal(cluster->cluster_id.data, "fedcba9876543210", 16);
    assert_true(cluster->created_us == w.former.stamp_us + 5);
    store__cluster_row__free_unpacked(cluster, NULL);
    int rc = 0;
    READ_EACH (read_node_table, it, view, &rc) {
        assert_int_equal(it.row->node_id, NEW_NODE);
        assert_string_equal(it.row->name, "fresh");
        node_count++;
    }
    assert_int_equal(rc, 0);
    assert_int_equal(node_count, 1);
    CLEANUP(read_node_authority_done) Store__AuthorityRow *authority = NULL;
    assert_int_equal(read_node_authority(view, &authority), 0);

    static const struct {
        enum keyspace_cf family;
        size_t rows;
    } left[] = {{KEYSPACE_USERS, 3},     {KEYSPACE_ROSTER, 2},   {KEYSPACE_MESSAGES, 1},
                {KEYSPACE_INBOX, 1},     {KEYSPACE_ARCHIVE, 2},  {KEYSPACE_TOKENS, 0},
                {KEYSPACE_PROPOSERS, 0}, {KEYSPACE_PROPOSALS, 0}};
    for (size_t i = 0; i < COUNT_OF(left); i++)
        if (rows_of(view, left[i].family) != left[i].rows)
            fail_msg("%zu rows of %s", rows_of(view, left[i].family),
                     keyspace_name(left[i].family));
    assert_true(w.about.index > BACKUP_RESTORE_ERA && w.about.index < BACKUP_RESTORE_ERA + 10);
    assert_true(before < BACKUP_RESTORE_ERA);
    world_close(&w);
}

/* Ended sessions keep their stanza count, which a failed resume reports to the client. */
static void sessions_have_ended(void **state)
{
    (void)state;
    struct world w = {.db = NULL};
    live(&w.former);
    assert_int_equal(refound(&w, "demo.example", w.former.stamp_us), 0);
    Store__SessionRow *row = NULL;
    assert_int_equal(read_session(statedb_view(w.db), SPAN("aaaaaaaaaaaaaaaa"), &row), 1);
    assert_true(row->ended_us > 0);
    assert_int_equal(row->durable_n, 1);
    store__session_row__free_unpacked(row, NULL);
    world_close(&w);
}

static void this_node_is_the_only_voter(void **state)
{
    (void)state;
    struct world w = {.db = NULL};
    struct membership members;
    live(&w.former);
    assert_int_equal(refound(&w, "demo.example", 1), 0);
    assert_int_equal(
        membership_parse(span_of(w.about.configuration.data, w.about.configuration.len),
                         &members),
        0);
    assert_int_equal(members.count, 1);
    assert_int_equal(members.members[0].id, NEW_NODE);
    assert_int_equal(members.members[0].role, MEMBERSHIP_VOTER);
    assert_true(w.about.configuration_index == w.about.index);
    assert_true(w.about.stamp_us == w.former.stamp_us); /* log time does not go back */
    world_close(&w);
}

static const Store__RestoreRecord *record_of(const struct statedb_view *view,
                                             struct arena *arena)
{
    Store__ObjectRow *row = NULL;
    ProtobufCMessage *record = NULL;
    assert_int_equal(
        read_object(view, kinds_access_restore.id, SPAN(OBJECT_SINGLETON_NAME), &row), 1);
    assert_int_equal(rpc_message_unpack(kinds_access_restore.type,
                                        span_of(row->data.data, row->data.len), arena, &record),
                     0);
    store__object_row__free_unpacked(row, NULL);
    return (const Store__RestoreRecord *)record;
}

static void the_original_is_recorded(void **state)
{
    (void)state;
    for (int is_isolated = 0; is_isolated < 2; is_isolated++) {
        CLEANUP(arena_done) struct arena arena = {0};
        struct world w = {.is_isolated = is_isolated};
        struct store *s = &w.former;
        Store__ClusterRow *cluster = NULL;
        Store__GroupPut group = STORE__GROUP_PUT__INIT;
        live(s);
        store_upgrade(s);
        group.name = store_text(s, "pair");
        group.node_ids = (uint64_t[]){2};
        group.n_node_ids = 1;
        group.fallback_s = 77;
        (void)store_apply(s, STORE_COMMAND(GROUP_PUT, group_put, &group));
        (void)store_peer_add(s, 7, "west");
        (void)store_peer_apply(s, STORE_PEER_STEP(LINK, 7));
        assert_int_equal(read_cluster(statedb_view(s->db), &cluster), 1);
        assert_true(read_peer(statedb_view(s->db), 7, &arena)->is_up);
        const uint64_t last_index = statedb_index(s->db);

        assert_int_equal(refound(&w, "demo.example", s->stamp_us + 5), 0);
        const struct statedb_view *view = statedb_view(w.db);
        const Store__RestoreRecord *record = record_of(view, &arena);
        assert_int_equal(record->deployment_id.len, cluster->cluster_id.len);
        assert_memory_equal(record->deployment_id.data, cluster->cluster_id.data,
                            cluster->cluster_id.len);
        assert_int_equal(record->n_ancestors, 1);
        assert_memory_equal(record->ancestors[0]->cluster_id.data, cluster->cluster_id.data,
                            cluster->cluster_id.len);
        assert_true(record->ancestors[0]->end_index > last_index &&
                    record->ancestors[0]->end_index <= statedb_index(w.db));
        assert_string_equal(record->nodes[record->n_nodes - 1]->name, "n2");
        assert_int_equal(record->n_groups, 1);
        assert_string_equal(record->groups[0]->nodes[0], "n2");
        assert_int_equal(record->groups[0]->fallback_s, 77);
        assert_true(record->backup_us == s->stamp_us);
        assert_false(read_peer(view, 7, &arena)->is_up);
        assert_true(record->n_waiting_peers == 1 && record->waiting_peers[0] == 7);
        assert_int_equal(record->state, is_isolated ? STORE__RESTORE_RECORD__STATE__ISOLATED
                                                    : STORE__RESTORE_RECORD__STATE__CHECKING);
        store__cluster_row__free_unpacked(cluster, NULL);
        world_close(&w);
    }
}

static void another_domain_is_refused(void **state)
{
    (void)state;
    struct world w = {.db = NULL};
    live(&w.former);
    assert_int_equal(refound(&w, "other.example", 1), ERR_PROTOCOL);
    assert_non_null(strstr(w.why.data, "does not belong to other.example"));
    char path[96];
    (void)snprintf(path, sizeof(path), "%s/statedb", w.former.path);
    assert_int_not_equal(access(path, F_OK), 0);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(user_data_is_kept_and_cluster_identity_is_replaced),
        cmocka_unit_test(sessions_have_ended),
        cmocka_unit_test(this_node_is_the_only_voter),
        cmocka_unit_test(the_original_is_recorded),
        cmocka_unit_test(another_domain_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
