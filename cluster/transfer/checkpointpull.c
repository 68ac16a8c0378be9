/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/checkpointpull.h"

#include <stdio.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/ha/cluster_status.h"
#include "cluster/link/links.h"
#include "cluster/transfer/checkpointservice.h"
#include "presenced/link/v1/link.pb-c.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/snapshot/checkpoint_install.h"

/* The functions below run in this order. "ask" sends a request to the source node, and "give"
 * passes the response to the replica.
 *
 *     want -> ask: open -> offered -> give -> taken -> (pace) ask: chunk -> got -> give -> ...
 *                    ^------ pause <- again, when anything fails ------' */
static void pull_ask(struct checkpointpull *p);

static void pull_end(struct checkpointpull *p)
{
    wheel_cancel(loop_wheel(p->loop), &p->pause);
    p->is_active = false;
    p->id = 0;
}

/* ---- Choosing the source ----------------------------------------------------------------- */

/* Switches to the next linked member after the failed source; false if all were tried. */
static bool pull_choose_next(struct checkpointpull *p)
{
    const struct replica_group *g = p->group;
    size_t at = 0;
    if (++p->sources_tried >= g->member_count)
        return false;
    while (at < g->member_count && g->members[at].id != p->source)
        at++;
    for (size_t i = 1; i <= g->member_count; i++) {
        const uint64_t id = g->members[(at + i) % g->member_count].id;
        if (id != p->source && links_is_up(*p->links, id)) {
            p->source = id;
            return true;
        }
    }
    return false;
}

/* Retries after a failure. Received data is kept, so the same checkpoint resumes where it
 * stopped. */
static void pull_again(struct checkpointpull *p, const char *why, bool is_hopeless)
{
    p->id = 0;
    log_debug("cluster: snapshot transfer failed", LOG_U64("peer", p->source),
              LOG_STR("why", why));
    if (is_hopeless || ++p->tries >= CHECKPOINTPULL_TRIES) {
        p->tries = 0;
        if (!pull_choose_next(p)) {
            pull_end(p); /* the replica asks again if it still needs a snapshot */
            return;
        }
    }
    wheel_set(loop_wheel(p->loop), &p->pause, loop_now_ms(p->loop) + CHECKPOINTPULL_PAUSE_MS);
}

enum { PULL_DOUBLINGS_MAX = 7 };

/* ---- Passing chunks to the replica ------------------------------------------------------- */

struct pull_piece {
    struct checkpoint_install_piece piece; /* must stay first */
    struct checkpointpull *pull;
};

static void piece_free(struct checkpoint_install_piece *piece)
{
    strbuf_done(&piece->bytes);
    free(piece);
}

/* Limits the rate. The delay is measured from the request for the last chunk. */
static void pull_pace(struct checkpointpull *p, size_t size)
{
    const uint64_t due_ms = p->asked_ms + size * 1000 / CHECKPOINTPULL_RATE;
    if (due_ms > loop_now_ms(p->loop))
        wheel_set(loop_wheel(p->loop), &p->pause, due_ms);
    else
        pull_ask(p);
}

static void piece_taken(struct checkpoint_install_piece *piece, void *owner)
{
    struct checkpointpull *p = ((struct pull_piece *)piece)->pull;
    const struct checkpoint_install_piece t = *piece;
    const size_t size = piece->is_manifest ? 0 : piece->bytes.size;
    (void)owner;
    piece_free(piece);
    if (!p->is_active)
        return;
    p->file = t.file;
    p->offset = t.offset;
    p->received = t.received;
    p->size = t.size;
    if (t.rc == 0 && t.is_over) {
        log_info("cluster: snapshot received", LOG_U64("bytes", t.size));
        p->unusable_count = 0;
        pull_end(p);
    } else if (t.is_over) {
        log_warn("cluster: the received snapshot is unusable", LOG_RC(t.rc));
        /* It is likely to fail again, and each try copies everything: wait up to a minute. */
        p->not_before_ms =
            loop_now_ms(p->loop) + ((uint64_t)CHECKPOINTPULL_PAUSE_MS << p->unusable_count);
        p->unusable_count += p->unusable_count < PULL_DOUBLINGS_MAX;
        pull_again(p, err_name(t.rc), true);
    } else if (t.rc < 0) {
        pull_again(p, "damaged in transit", false);
    } else {
        pull_pace(p, size);
    }
}

static void pull_give(struct checkpointpull *p, ProtobufCBinaryData bytes, bool is_manifest,
                      uint32_t crc)
{
    struct pull_piece *piece = mem_zeroed(1, sizeof(*piece));
    piece->pull = p;
    piece->piece.job.home = p->loop;
    piece->piece.taken = piece_taken;
    piece->piece.dropped = piece_free;
    piece->piece.is_manifest = is_manifest;
    piece->piece.crc = crc;
    strbuf_add(&piece->piece.bytes, span_of(bytes.data, bytes.len));
    const int rc = replica_take(p->replica, &piece->piece);
    if (rc < 0) {
        piece_free(&piece->piece);
        pull_again(p, err_name(rc), false);
    }
}

/* ---- Requests to the source -------------------------------------------------------------- */

static void pull_offered(const struct nodecall_answer *answer, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct checkpointpull *p = arg;
    ProtobufCMessage *message = NULL;
    if (!p->is_active)
        return;
    if (answer->status != RPC_STATUS_OK ||
        rpc_message_unpack_large(&link__checkpoint_offer__descriptor, answer->body,
                                 NODECALL_ANSWER_MAX, &arena, &message) < 0) {
        pull_again(p, "no checkpoint", answer->status == RPC_STATUS_NOT_FOUND);
        return;
    }
    const ProtobufCBinaryData manifest = ((const Link__CheckpointOffer *)message)->manifest;
    p->id = checkpoint_id(span_of(manifest.data, manifest.len));
    pull_give(p, manifest, true, 0);
}

static void pull_got(const struct nodecall_answer *answer, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct checkpointpull *p = arg;
    ProtobufCMessage *message = NULL;
    if (!p->is_active)
        return;
    if (answer->status != RPC_STATUS_OK ||
        rpc_message_unpack_large(&link__chunk__descriptor, answer->body, NODECALL_ANSWER_MAX,
                                 &arena, &message) < 0) {
        pull_again(p, "no chunk", false);
        return;
    }
    const Link__Chunk *chunk = (const Link__Chunk *)message;
    p->tries = 0;
    p->sources_tried = 0;
    pull_give(p, chunk->data, false, chunk->crc);
}

static void pull_ask(struct checkpointpull *p)
{
    p->asked_ms = loop_now_ms(p->loop);
    if (p->id) {
        Link__ChunkRequest request = LINK__CHUNK_REQUEST__INIT;
        request.id = p->id;
        request.file = p->file;
        request.offset = p->offset;
        links_call(*p->links, p->source, CHECKPOINTSERVICE_READ, &request.base,
                   CHECKPOINTPULL_CHUNK_MS, pull_got, p);
    } else {
        Link__CheckpointRequest request = LINK__CHECKPOINT_REQUEST__INIT;
        request.index = p->index;
        links_call(*p->links, p->source, CHECKPOINTSERVICE_OPEN, &request.base,
                   CHECKPOINTPULL_OPEN_MS, pull_offered, p);
    }
}

static void pull_pause_over(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    pull_ask(arg);
}

/* ---- Public functions -------------------------------------------------------------------- */

void checkpointpull_init(struct checkpointpull *p)
{
    p->pause = (struct wheel_timer){.expired = pull_pause_over, .arg = p};
}

void checkpointpull_want(struct checkpointpull *p, uint64_t index, uint64_t from)
{
    if (index > p->index)
        p->index = index; /* applies at the next open */
    if (p->is_active || loop_now_ms(p->loop) < p->not_before_ms)
        return;
    log_info("cluster: required Raft entries were compacted, fetching a snapshot",
             LOG_U64("index", index));
    p->is_active = true;
    p->index = index;
    p->source = from;
    p->id = p->received = p->size = 0;
    p->tries = 0;
    p->sources_tried = 0;
    pull_ask(p);
}

void checkpointpull_close(struct checkpointpull *p)
{
    pull_end(p);
}

void checkpointpull_report(const struct checkpointpull *p, struct cluster_report *report)
{
    if (!p->is_active || report->trouble[0] != '\0')
        return;
    (void)snprintf(report->trouble, sizeof(report->trouble), "receiving a snapshot: %d %%",
                   p->size ? (int)(p->received * 100 / p->size) : 0);
    (void)snprintf(report->hint, sizeof(report->hint),
                   "wait: the node serves its users when the transfer is complete");
}
