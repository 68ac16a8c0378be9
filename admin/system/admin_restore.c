/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_restore.h"

#include <errno.h>

#include "admin/system/admin_cluster.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_wait.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/backup.rpc.h"
#include "replication/log/crc32c.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/replica.h"
#include "replication/snapshot/backup_restore.h"
#include "replication/snapshot/checkpoint_install.h"
enum { RESTORE_FORMAT = 1 + COMMAND_LEVEL }; /* highest supported format (backup.proto) */

/* After the last chunk: waits for the restored cluster to start. */
struct restore_end {
    struct span cluster_id;
};

struct restore_piece {
    struct checkpoint_install_piece piece;
    struct rpc_call *call;
    uint8_t cluster_id[ADMIN_CLUSTER_ID_SIZE];
};

static void restore_answer(struct rpc_call *call, struct span cluster_id, uint64_t received,
                           bool is_over)
{
    Admin__RestoreState answer = ADMIN__RESTORE_STATE__INIT;
    answer.cluster_id =
        (ProtobufCBinaryData){.len = cluster_id.size, .data = UNCONST(cluster_id.ptr)};
    answer.received = received;
    answer.is_over = is_over;
    answer.node_name = UNCONST(services_context_of(call)->node->name);
    rpc_call_finish(call, &answer.base);
}

/* ---- Completion -------------------------------------------------------------------------- */

static bool restore_is_ready(struct rpc_call *call)
{
    const struct restore_end *end = call->user;
    struct replica *replica = services_context_of(call)->replica;
    struct replica_status status;
    READ_OWNED Store__ClusterRow *row = NULL;
    replica_status(replica, &status);
    if (!status.is_ready || read_cluster(replica_view(replica), &row) != 1)
        return false;
    const bool is_ours =
        span_equal(end->cluster_id, span_of(row->cluster_id.data, row->cluster_id.len));
    if (is_ours) {
        log_info("admin: cluster restored", LOG_STR("domain", row->domain));
        admin_cluster_begun(call, row->domain);
        restore_answer(call, end->cluster_id, 0, true);
    } else {
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, "presencectl cluster status",
                      "another cluster was created on this node in the meantime");
    }
    return true;
}

static void restore_finish(struct rpc_call *call, const uint8_t *cluster_id)
{
    struct restore_end *end = arena_zeroed(&call->arena, sizeof(*end));
    end->cluster_id = arena_copy(&call->arena, span_of(cluster_id, ADMIN_CLUSTER_ID_SIZE));
    call->user = end;
    services_wait_start(call, restore_is_ready, "the new cluster has no leader yet");
}

/* ---- Chunks ------------------------------------------------------------------------------ */

static void restore_piece_done(struct checkpoint_install_piece *p)
{
    strbuf_done(&p->bytes);
    strbuf_done(&p->founding);
    free(CONTAINER_OF(p, struct restore_piece, piece));
}

static void restore_fail(struct rpc_call *call, int rc)
{
    if (rc == ERR_NO_SPACE)
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "free up disk space for data_dir",
                      "not enough disk space on this node for the backup");
    else if (rc == -EBADMSG)
        rpc_call_fail(call, RPC_STATUS_DATA_LOSS, "use another backup; nothing has changed",
                      "the backup holds a damaged table file, which the node's log names");
    else if (rc == ERR_PROTOCOL || rc == ERR_CORRUPT)
        rpc_call_fail(call, RPC_STATUS_DATA_LOSS,
                      "start the restore again; nothing has changed",
                      "the received data does not match the backup's manifest");
    else
        rpc_call_fail(call, rpc_status_of_err(rc), "check the node's log",
                      "this node cannot restore the backup: %s", err_name(rc));
}

static void restore_taken(struct checkpoint_install_piece *p, void *owner)
{
    const struct restore_piece *piece = CONTAINER_OF(p, struct restore_piece, piece);
    (void)owner;
    if (p->rc < 0)
        restore_fail(piece->call, p->rc);
    else if (p->is_over)
        restore_finish(piece->call, piece->cluster_id);
    else
        restore_answer(piece->call, span_of(piece->cluster_id, ADMIN_CLUSTER_ID_SIZE),
                       p->received, false);
    restore_piece_done(p);
}

static struct restore_piece *restore_piece_new(struct rpc_call *call, ProtobufCBinaryData bytes)
{
    struct restore_piece *piece = mem_zeroed(1, sizeof(*piece));
    piece->piece.job.home = services_context_of(call)->loop;
    piece->piece.taken = restore_taken;
    piece->piece.dropped = restore_piece_done;
    piece->call = call;
    strbuf_add(&piece->piece.bytes, span_of(bytes.data, bytes.len));
    return piece;
}

static void restore_take(struct restore_piece *piece)
{
    const int rc = replica_take(services_context_of(piece->call)->replica, &piece->piece);
    if (rc == 0)
        return;
    piece->piece.rc = rc;
    restore_taken(&piece->piece, NULL);
}

/* Whether the backup can be restored on this node. If not, fails the call. */
static bool restore_may_begin(struct rpc_call *call, const Admin__Backup *backup)
{
    const char *domain = directory_account_domain(call);
    if (!services_context_has_users(call))
        return false;
    if (domain) {
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS,
                      "restore into a node with an empty data_dir",
                      "the cluster is already initialised for %s", domain);
        return false;
    }
    if (backup->format == 0 || backup->format > RESTORE_FORMAT) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "update presenced",
                      "the backup was created by a newer version, %s", backup->version);
        return false;
    }
    return admin_cluster_may_begin(call, span_text(backup->domain));
}

static void restore_begin(struct rpc_call *call, const Admin__Backup *request, bool is_isolated)
{
    if (!restore_may_begin(call, request))
        return;
    struct restore_piece *piece = restore_piece_new(call, request->manifest);
    entropy_fill(piece->cluster_id, sizeof(piece->cluster_id));
    piece->piece.is_manifest = true;
    backup_restore_founding(&piece->piece.founding,
                            admin_cluster_founding(call, piece->cluster_id, request->domain),
                            monoclock_wall_us(), is_isolated);
    restore_take(piece);
}

static void admin_restore_begin(struct rpc_call *call, const Admin__Backup *request)
{
    restore_begin(call, request, false);
}

void admin_restore_begin_isolated(struct rpc_call *call, const Admin__Backup *request)
{
    restore_begin(call, request, true);
}

static void admin_restore_continue(struct rpc_call *call, const Admin__RestorePiece *request)
{
    if (request->cluster_id.len != ADMIN_CLUSTER_ID_SIZE ||
        services_context_is_initialised(services_context_of(call))) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "call BeginRestore first");
        return;
    }
    struct restore_piece *piece = restore_piece_new(call, request->data);
    memcpy(piece->cluster_id, request->cluster_id.data, sizeof(piece->cluster_id));
    piece->piece.crc = crc32c_add(0, strbuf_span(&piece->piece.bytes));
    restore_take(piece);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method admin_restore_methods[] = {
    ADMIN_METHOD(BackupService_BeginRestore, ADMIN, admin_restore_begin),
    ADMIN_METHOD_WITH(BackupService_ContinueRestore, ADMIN, admin_restore_continue,
                      .is_piece = true),
};

const struct services_module admin_restore_module = {SERVICES_METHODS(admin_restore_methods)};
