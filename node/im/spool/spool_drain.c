/* SPDX-License-Identifier: Apache-2.0 */
/* Commits the spooled messages, one batch of proposals at a time. The answers are not examined:
 * the store's sequence number shows how far the batch got, and the rest is proposed again. */
#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/packet.h"
#include "node/im/spool/spool_core.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_spool.h"
#include "replication/replica.h"

enum { SPOOL_DRAIN_RETRY_MS = 250, SPOOL_DRAIN_BATCH_SIZE = 4 << 20 };

void spool_drain_done(struct spool *spool)
{
    for (size_t i = 0; spool->batch && i < SPOOL_DRAIN_BATCH; i++)
        proposal_release(&spool->batch[i]);
    for (size_t i = 0; i < spool->count; i++)
        free(spool->entries[i].recipients);
    free(spool->batch);
    free(spool->entries);
    hashmap_done(&spool->contents);
    spool->batch = NULL;
    spool->entries = NULL;
    spool->contents = (struct hashmap){0};
    spool->count = spool->capacity = spool->synced_count = spool->committed_count = 0;
}

static void spool_drain_finish(struct spool *spool)
{
    const int rc = spool_file_reset(&spool->file, spool->last_sequence);
    if (rc < 0) {
        log_warn("im: spool file cannot be emptied", LOG_RC(rc));
        return;
    }
    log_info("im: all spooled messages are committed", LOG_U64("messages", spool->count));
    spool_drain_done(spool);
}

void spool_drain_advance(struct spool *spool)
{
    const struct statedb_view *view = replica_view(spool->replica);
    uint64_t committed = 0, node_id = spool->node_id;

    (void)read_spool_committed(view, node_id, &committed);
    for (uint64_t of_node = committed; spool->committed_count < spool->synced_count;
         spool->committed_count++) {
        const struct spool_entry *entry = &spool->entries[spool->committed_count];
        if (entry->node_id != node_id) {
            node_id = entry->node_id;
            of_node = 0;
            (void)read_spool_committed(view, node_id, &of_node);
        }
        if (entry->sequence > of_node)
            break;
        committed = MAX(committed, entry->sequence);
    }
    if (committed > atomic_cell_get(&spool->committed))
        atomic_cell_set(&spool->committed, committed);
    if (spool->count > 0 && spool->committed_count == spool->count && spool->flight_count == 0)
        spool_drain_finish(spool);
    metric_set(spool->messages, (double)(spool->synced_count - spool->committed_count));
    metric_set(spool->bytes, spool->count ? (double)spool->file.size : 0);
}

static void spool_drain_due(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    spool_drain_start(arg);
}

static void spool_drain_later(struct spool *spool)
{
    spool->retry.expired = spool_drain_due;
    spool->retry.arg = spool;
    if (!wheel_is_set(&spool->retry))
        loop_timer_after(spool->loop, &spool->retry, SPOOL_DRAIN_RETRY_MS);
}

static void spool_drain_answered(struct proposal *p, void *owner)
{
    struct spool *spool = owner;
    const size_t before = spool->committed_count;

    proposal_release(p);
    if (--spool->flight_count > 0)
        return;
    spool_drain_advance(spool);
    if (spool->committed_count != before)
        spool_drain_start(spool);
    else
        spool_drain_later(spool);
}

static void spool_drain_fill(struct proposal *p, Store__MessagePut put,
                             const struct spool_entry *entry)
{
    Store__SendMark marks[SPOOL_RECIPIENTS_MAX], *list[SPOOL_RECIPIENTS_MAX];

    put.early = list;
    put.n_early = entry->recipient_count;
    for (size_t i = 0; i < put.n_early; i++) {
        list[i] = &marks[i];
        store__send_mark__init(&marks[i]);
        marks[i].session_id = (ProtobufCBinaryData){
            PACKET_SENDER_SIZE, (uint8_t *)entry->recipients + i * PACKET_SENDER_SIZE};
    }
    proposal_fill(p, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
}

static bool spool_drain_propose(struct spool *spool, size_t number, struct proposal *p)
{
    const struct spool_entry *entry = &spool->entries[number];
    READ_OWNED Store__MessagePut *put = spool_read(spool, entry);

    if (!put)
        return false;
    put->spooled->previous =
        number && entry[-1].node_id == entry->node_id ? entry[-1].sequence : 0;
    put->spooled->is_delivered = entry->is_delivered;
    put->spooled->may_be_resent |= entry->is_late;
    spool_drain_fill(p, *put, entry);
    p->home = spool->loop;
    p->answered = spool_drain_answered;
    return replica_propose(spool->replica, p) == 0;
}

void spool_drain_start(struct spool *spool)
{
    struct replica_status status;
    size_t size = 0;

    if (spool->flight_count > 0)
        return;
    spool_drain_advance(spool);
    if (spool->committed_count == spool->synced_count)
        return;
    if (!spool->batch)
        spool->batch = mem_zeroed(SPOOL_DRAIN_BATCH, sizeof(*spool->batch));
    replica_status(spool->replica, &status);
    for (size_t i = spool->committed_count;
         status.is_ready && i < spool->synced_count && size < SPOOL_DRAIN_BATCH_SIZE &&
         spool->flight_count < SPOOL_DRAIN_BATCH &&
         spool_drain_propose(spool, i, &spool->batch[spool->flight_count]);
         i++) {
        size += spool->entries[i].size;
        spool->flight_count++;
    }
    if (spool->flight_count == 0)
        spool_drain_later(spool);
}
