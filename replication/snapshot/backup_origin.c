/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/backup_origin.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "presenced/store/v1/restore_store.pb-c.h"
#include "proto/rpc/object/kinds_access.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_group.h"
#include "replication/read/read_node.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"
#include "replication/state/statedb.h"

struct origin_builder {
    struct statedb_batch *batch;
    const struct statedb_view *view;
    struct arena *arena;
    Store__RestoreRecord record;
    Store__RestoreNode *nodes[BACKUP_ORIGIN_MAX];
    Store__RestoreGroup *groups[BACKUP_ORIGIN_MAX];
    Store__RestoreAncestor original;
    uint64_t peers[READ_PEER_COUNT_MAX];
};

static char *origin_text(const struct origin_builder *b, const char *text)
{
    return arena_text(b->arena, span_text(text));
}

static void origin_put(const struct origin_builder *b, const struct strbuf *key,
                       const ProtobufCMessage *row)
{
    CLEANUP(strbuf_wipe) struct strbuf value = {0};
    rpc_message_pack(row, &value);
    statedb_put(b->batch, KEYSPACE_MENTIONS, strbuf_span(key), strbuf_span(&value));
}

/* Returns false to stop. */
static bool origin_add_node(struct origin_builder *b, const Store__NodeRow *row)
{
    if (row->is_removed || row->n_addresses == 0)
        return true;
    Store__RestoreNode *node = RPC_MESSAGE_NEW(b->arena, store__restore_node);
    node->name = origin_text(b, row->name);
    node->port = row->port;
    node->host = origin_text(b, row->host);
    node->addresses = arena_zeroed(b->arena, row->n_addresses * sizeof(char *));
    for (; node->n_addresses < row->n_addresses; node->n_addresses++)
        node->addresses[node->n_addresses] = origin_text(b, row->addresses[node->n_addresses]);
    b->nodes[b->record.n_nodes++] = node;
    return b->record.n_nodes < BACKUP_ORIGIN_MAX;
}

/* Returns false to stop. */
static bool origin_add_group(struct origin_builder *b, const Store__GroupRow *row)
{
    Store__RestoreGroup *group = RPC_MESSAGE_NEW(b->arena, store__restore_group);

    group->name = origin_text(b, row->name);
    group->is_ha = row->is_ha;
    group->assignment = row->assignment;
    group->fallback_s = row->fallback_s;
    group->nodes = arena_zeroed(b->arena, (row->n_node_ids + 1) * sizeof(char *));
    for (size_t i = 0; i < row->n_node_ids; i++) {
        READ_OWNED Store__NodeRow *node = NULL;
        if (read_node(b->view, row->node_ids[i], &node) == 1)
            group->nodes[group->n_nodes++] = origin_text(b, node->name);
    }
    if (group->n_nodes > 0)
        b->groups[b->record.n_groups++] = group;
    return b->record.n_groups < BACKUP_ORIGIN_MAX;
}

static int origin_add_cluster(struct origin_builder *b, struct strbuf *authorities)
{
    CLEANUP(read_node_authority_done) Store__AuthorityRow *authority = NULL;
    READ_OWNED Store__ClusterRow *cluster = NULL;
    int rc = read_cluster(b->view, &cluster);

    if (rc != 1)
        return rc < 0 ? rc : ERR_CORRUPT;
    b->record.deployment_id.len = cluster->cluster_id.len;
    b->record.deployment_id.data = (uint8_t *)arena_text(
        b->arena, span_of(cluster->cluster_id.data, cluster->cluster_id.len));
    b->original.cluster_id = b->record.deployment_id;
    rc = read_node_authority(b->view, &authority);
    if (rc == 1)
        strbuf_printf(authorities, "%s%s%s", authority->certificate, authority->former,
                      authority->next ? authority->next->certificate : "");
    if (rc >= 0)
        READ_EACH (read_node_table, it, b->view, &rc)
            if (!origin_add_node(b, it.row))
                break;
    if (rc >= 0)
        READ_EACH (read_group_table, it, b->view, &rc)
            if (!origin_add_group(b, it.row))
                break;
    return rc;
}

static int origin_inherit(struct origin_builder *b, struct strbuf *authorities)
{
    Store__RestoreRecord *record = &b->record;
    READ_OWNED Store__ObjectRow *row = NULL;
    ProtobufCMessage *message = NULL;
    int rc = read_object(b->view, kinds_access_restore.id, SPAN(OBJECT_SINGLETON_NAME), &row);

    if (rc != 1)
        return rc;
    rc = rpc_message_unpack(kinds_access_restore.type, span_of(row->data.data, row->data.len),
                            b->arena, &message);
    if (rc < 0)
        return ERR_CORRUPT;
    const Store__RestoreRecord *former = (const Store__RestoreRecord *)message;
    record->deployment_id = former->deployment_id;
    record->ancestors = former->ancestors;
    record->n_ancestors = former->n_ancestors;
    for (size_t i = 0; i < former->n_groups && record->n_groups < BACKUP_ORIGIN_MAX; i++)
        b->groups[record->n_groups++] = former->groups[i];
    if (former->state == STORE__RESTORE_RECORD__STATE__FINAL)
        return 0;
    for (size_t i = 0; i < former->n_nodes && record->n_nodes < BACKUP_ORIGIN_MAX; i++)
        b->nodes[record->n_nodes++] = former->nodes[i];
    strbuf_add_text(authorities, former->authorities);
    return 0;
}

static void origin_add_ancestor(struct origin_builder *b, uint64_t end_index)
{
    Store__RestoreRecord *record = &b->record;
    Store__RestoreAncestor **all =
        arena_zeroed(b->arena, (record->n_ancestors + 1) * sizeof(void *));

    for (size_t i = 0; i < record->n_ancestors; i++)
        all[i] = record->ancestors[i];
    b->original.end_index = end_index;
    all[record->n_ancestors++] = &b->original;
    record->ancestors = all;
}

static void origin_reset_peers(struct origin_builder *b, uint64_t now_us)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    Store__PeeringRow *identity = read_peer_identity(b->view, b->arena);
    const struct read_peer_list all = read_peer_all(b->view, b->arena);

    if (identity) {
        identity->n_tokens = 0;
        read_peer_key(&key, KEYSPACE_PEER_IDENTITY, 0, SPAN_NONE);
        origin_put(b, &key, &identity->base);
    }
    for (size_t i = 0; i < all.count; i++) {
        Store__PeerRow *row = all.rows[i];
        row->is_up = false;
        row->silence = NULL;
        row->error = origin_text(b, "");
        row->changed_us = now_us;
        read_peer_key(&key, KEYSPACE_PEER_ROW, row->id, SPAN_NONE);
        origin_put(b, &key, &row->base);
        b->peers[b->record.n_waiting_peers++] = row->id;
    }
}

/* No command can do this yet: the new cluster has no command level before its first NodeUp. */
static void origin_put_record(const struct origin_builder *b, uint64_t index)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, data = {0};
    Store__ObjectRow row = STORE__OBJECT_ROW__INIT;

    rpc_message_pack(&b->record.base, &data);
    row.name = origin_text(b, OBJECT_SINGLETON_NAME);
    row.version = index;
    row.data = (ProtobufCBinaryData){.len = data.size, .data = (uint8_t *)data.data};
    read_object_key_begin(&key, KEYSPACE_GROUP, KEYSPACE_OBJECT_ROW);
    read_object_key_add(&key, kinds_access_restore.id, SPAN(OBJECT_SINGLETON_NAME));
    origin_put(b, &key, &row.base);
}

int backup_origin_keep(struct statedb_batch *batch, const struct backup_origin *origin)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf authorities = {0};
    struct origin_builder b = {.batch = batch,
                               .view = statedb_batch_view(batch),
                               .arena = &arena,
                               .record = STORE__RESTORE_RECORD__INIT,
                               .original = STORE__RESTORE_ANCESTOR__INIT};
    int rc = origin_add_cluster(&b, &authorities);

    if (rc >= 0)
        rc = origin_inherit(&b, &authorities);
    if (rc < 0)
        return rc;
    origin_add_ancestor(&b, origin->index);
    origin_reset_peers(&b, origin->restored_us);
    b.record.state = origin->is_isolated ? STORE__RESTORE_RECORD__STATE__ISOLATED
                                         : STORE__RESTORE_RECORD__STATE__CHECKING;
    b.record.backup_us = origin->backup_us;
    b.record.changed_us = b.record.restored_us = origin->restored_us;
    b.record.authorities = origin_text(&b, authorities.size ? authorities.data : "");
    b.record.nodes = b.nodes;
    b.record.groups = b.groups;
    b.record.waiting_peers = b.peers;
    origin_put_record(&b, origin->index);
    return 0;
}
