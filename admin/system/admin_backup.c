/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_backup.h"

#include "admin/core/admin_fanout.h"
#include "base/event/loop.h"
#include "base/event/wheel.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/macros.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "cluster/ha/state_repair.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/backup.rpc.h"
#include "replication/checkpoint_source.h"
#include "replication/raft/read_index.h"
#include "replication/read/read_backup.h"
#include "replication/replica.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/statedb_damage.h"

/* One request to the checkpoint source, on behalf of a call. */
struct backup_ask {
    struct checkpoint_source_request source_request;
    /* Runs first, so that the checkpoint contains every write acknowledged so far. */
    struct read_index_read read;
    struct rpc_call *call;
    void (*answered)(struct backup_ask *ask);
    struct wheel_timer retry;
    unsigned retry_count;
};

/* Retry while busy: an older checkpoint is replaced only after it has been idle for a while. */
enum {
    BACKUP_RETRY_MS = 250,
    BACKUP_FORWARD_MS = 60000,
    BACKUP_RETRIES_MAX = CHECKPOINT_SOURCE_IDLE_MS / BACKUP_RETRY_MS + 4,
};

static void backup_ask_source(struct backup_ask *ask);

static void backup_retry(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    backup_ask_source(arg);
}

static void backup_ask_done(struct checkpoint_source_request *q)
{
    strbuf_done(&q->bytes);
    free(CONTAINER_OF(q, struct backup_ask, source_request));
}

static void backup_fail_damaged(struct rpc_call *call)
{
    const struct services_context *services = services_context_of(call);
    struct cluster_report words = {.trouble = "its checkpoint is damaged"};
    (void)state_repair_describe(services->replica, &words);
    rpc_call_fail(call, RPC_STATUS_DATA_LOSS, words.hint, "%s: %s", services->node->name,
                  words.trouble);
}

static void backup_answered(struct checkpoint_source_request *q, void *owner)
{
    struct backup_ask *ask = CONTAINER_OF(q, struct backup_ask, source_request);
    (void)owner;
    if (q->rc == ERR_FULL && !q->id && ask->retry_count++ < BACKUP_RETRIES_MAX) {
        ask->retry = (struct wheel_timer){.expired = backup_retry, .arg = ask};
        loop_timer_after(q->job.home, &ask->retry, BACKUP_RETRY_MS);
        return;
    }
    if (q->rc == ERR_CORRUPT)
        backup_fail_damaged(ask->call);
    else if (q->rc == ERR_FULL)
        rpc_call_fail(ask->call, rpc_status_of_err(q->rc),
                      "try again later, or use another node",
                      "this node is busy with other backups or snapshot transfers");
    else if (q->rc == ERR_NOT_FOUND && q->id)
        rpc_call_fail(ask->call, RPC_STATUS_NOT_FOUND, "start again, or use another node",
                      "the checkpoint is gone: it expired or was replaced by a newer one");
    else if (q->rc < 0)
        rpc_call_fail(ask->call, rpc_status_of_err(q->rc), "try again, or use another node",
                      "this node cannot create a checkpoint: %s", err_name(q->rc));
    else
        ask->answered(ask);
    backup_ask_done(q);
}

static void backup_ask_source(struct backup_ask *ask)
{
    const int rc = replica_give(services_context_of(ask->call)->replica, &ask->source_request);
    if (rc == 0)
        return;
    ask->source_request.rc = rc;
    backup_answered(&ask->source_request, NULL);
}

static struct backup_ask *backup_ask_new(struct rpc_call *call,
                                         void (*answered)(struct backup_ask *ask))
{
    struct backup_ask *ask = mem_zeroed(1, sizeof(*ask));
    ask->source_request.job.home = services_context_of(call)->loop;
    ask->source_request.answered = backup_answered;
    ask->source_request.dropped = backup_ask_done;
    ask->call = call;
    ask->answered = answered;
    return ask;
}

/* ---- Another node's checkpoint ------------------------------------------------------------
 */

static void backup_forwarded(struct rpc_call *call, struct admin_fanout_answers answers)
{
    const struct admin_fanout_answer *answer = answers.nodes;
    if (answers.count == 0) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "start again", "there is no such node");
    } else if (!answer->response) {
        rpc_call_fail(call,
                      answer->outcome == ADMIN_FANOUT_FAILED ? RPC_STATUS_DATA_LOSS
                                                             : RPC_STATUS_UNAVAILABLE,
                      "start again", "%s cannot serve the backup: %s", answer->node,
                      answer->why);
    } else {
        if (call->method->out == &admin__backup__descriptor)
            ((Admin__Backup *)answer->response)->node = UNCONST(answer->node);
        rpc_call_finish(call, answer->response);
    }
}

static void backup_forward(struct rpc_call *call, const char *node)
{
    admin_fanout_ask(call, &(struct admin_fanout){.node = node,
                                                  .deadline_ms = BACKUP_FORWARD_MS,
                                                  .done = backup_forwarded});
}

/* The name of another full node that is up and reports an intact state, or NULL. */
static const char *backup_other_node(struct rpc_call *call)
{
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *known = cluster_nodes(services_context_of(call)->cluster);
    for (size_t i = 0; known && i < known->count; i++) {
        const struct cluster_node *n = &known->nodes[i];
        if (!n->is_self && !n->is_witness && n->is_up && n->report.is_ready &&
            n->report.integrity == CLUSTER_INTEGRITY_INTACT)
            return rpc_call_text(call, n->name);
    }
    return NULL;
}

/* ---- Open -------------------------------------------------------------------------------- */

static void backup_describe(struct backup_ask *ask)
{
    struct rpc_call *call = ask->call;
    const struct span manifest = strbuf_span(&ask->source_request.bytes);
    const char *domain = directory_account_domain(call);
    Admin__Backup answer = ADMIN__BACKUP__INIT;
    struct checkpoint_reference reference;
    if (!domain || !checkpoint_parse_reference(manifest, &reference)) {
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "cannot read the checkpoint's manifest");
        return;
    }
    answer.format =
        read_backup_format(services_context_view(call), ask->source_request.tail_level);
    answer.size = reference.size;
    answer.n_file_sizes = 1;
    answer.file_sizes = &answer.size;
    answer.domain = UNCONST(domain);
    answer.version = UNCONST(services_context_of(call)->version);
    answer.index = ask->source_request.checkpoint_index;
    answer.taken_us = monoclock_wall_us();
    answer.id = checkpoint_id(manifest);
    answer.is_alone = ask->read.rc < 0;
    answer.manifest = (ProtobufCBinaryData){.len = manifest.size,
                                            .data = (uint8_t *)ask->source_request.bytes.data};
    rpc_call_finish(call, &answer.base);
}

/* The linearizable read has ended. Continue even if it failed for lack of a leader, when a
 * backup may be needed most. It then has the whole log, and the reply has is_alone set. */
static void backup_is_up_to_date(struct read_index_read *read, void *owner)
{
    struct backup_ask *ask = CONTAINER_OF(read, struct backup_ask, read);
    struct replica *replica = services_context_of(ask->call)->replica;
    struct replica_status status;
    (void)owner;
    replica_status(replica, &status);
    ask->source_request.index = status.applied_index;
    ask->source_request.wants_tail = read->rc < 0;
    ask->source_request.form = CHECKPOINT_SOURCE_REFERENCE;
    backup_ask_source(ask);
}

static void admin_backup_open(struct rpc_call *call, const Admin__OpenBackupRequest *request)
{
    const struct services_context *services = services_context_of(call);
    if (!services_context_has_users(call))
        return;
    if (statedb_damage_is_found(replica_view(services->replica), NULL)) {
        const char *other = request->accepts_other_node && !admin_fanout_is_forwarded(call)
                                ? backup_other_node(call)
                                : NULL;
        if (other)
            backup_forward(call, other);
        else
            backup_fail_damaged(call);
        return;
    }
    if (!services_context_is_initialised(services)) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl cluster status",
                      "this node is not in a cluster yet");
        return;
    }
    struct backup_ask *ask = backup_ask_new(call, backup_describe);
    ask->read.home = services->loop;
    ask->read.ready = backup_is_up_to_date;
    ask->read.rc = replica_read(services->replica, &ask->read);
    if (ask->read.rc < 0)
        backup_is_up_to_date(&ask->read, NULL);
}

/* ---- Read -------------------------------------------------------------------------------- */

static void backup_give_piece(struct backup_ask *ask)
{
    Admin__BackupPiece answer = ADMIN__BACKUP_PIECE__INIT;
    answer.data = (ProtobufCBinaryData){.len = ask->source_request.bytes.size,
                                        .data = (uint8_t *)ask->source_request.bytes.data};
    rpc_call_finish(ask->call, &answer.base);
}

static void admin_backup_read(struct rpc_call *call, const Admin__ReadBackupRequest *request)
{
    if (request->id == 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "a checkpoint id is required");
        return;
    }
    if (request->node[0] && !admin_fanout_is_forwarded(call)) {
        backup_forward(call, request->node);
        return;
    }
    struct backup_ask *ask = backup_ask_new(call, backup_give_piece);
    ask->source_request.id = request->id;
    ask->source_request.file = request->file;
    ask->source_request.offset = request->offset;
    backup_ask_source(ask);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method admin_backup_methods[] = {
    ADMIN_METHOD(BackupService_Open, ADMIN, admin_backup_open),
    ADMIN_METHOD_WITH(BackupService_Read, ADMIN, admin_backup_read, .is_piece = true),
};

const struct services_module admin_backup_module = {SERVICES_METHODS(admin_backup_methods)};
