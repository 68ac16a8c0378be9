/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/restore/restore_watch.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/peering/peer_info.h"
#include "cluster/services/restore/restore_probe.h"
#include "cluster/services/restore/restore_report.h"
#include "proto/rpc/object/kinds_access.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum { WATCH_TICK_MS = 200, WATCH_CHECKING_MS = 500, WATCH_ROUND_MS = 2000 };

/* A waiting peer that has answered. */
struct watch_peer {
    uint64_t id;
    uint64_t used;      /* the original may have used the positions up to this one */
    uint64_t delivered; /* the peer has the backup's items up to this position */
};

struct restore_watch {
    struct services_context *services;
    struct wheel_timer tick;
    struct restore_probe *probe;
    uint64_t version;            /* of the record when the round began */
    uint64_t since_ms, round_ms; /* watching began (0: it has not); the next round is due */
    struct watch_peer peers[READ_PEER_COUNT_MAX];
    size_t peer_count; /* the last one is being linked */
    bool is_proposing, is_closed;
};

static const struct statedb_view *watch_view(const struct restore_watch *w)
{
    return replica_view(w->services->replica);
}

static void watch_propose(struct restore_watch *w, const Store__Command *command,
                          services_propose_fn done)
{
    w->is_proposing = true;
    services_propose_for(w->services, command, done, w);
}

/* Ends a proposal, and returns whether it was applied. The next tick repeats a failed step. */
static bool watch_succeeded(struct restore_watch *w, int rc, const Store__Result *result)
{
    w->is_proposing = false;
    if (rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE && !w->is_closed)
        return true;
    w->peer_count = 0;
    return false;
}

static void watch_stored(int rc, const Store__Result *result, void *arg)
{
    (void)watch_succeeded(arg, rc, result);
}

/* Fails if the record has changed since it was read. */
static void watch_store(struct restore_watch *w, const Store__RestoreRecord *record)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    (void)object_batch_put(&batch, &kinds_access_restore, record, OBJECT_BATCH_REPLACE);
    watch_propose(w, object_batch_command(&batch), watch_stored);
}

/* ---- Peers: SYNC, TRIM, then the record ------------------------------------------------- */

static void watch_store_without_peer(struct restore_watch *w, Store__RestoreRecord *record,
                                     uint64_t peer)
{
    size_t count = 0;

    for (size_t i = 0; i < record->n_waiting_peers; i++)
        if (record->waiting_peers[i] != peer)
            record->waiting_peers[count++] = record->waiting_peers[i];
    record->n_waiting_peers = count;
    watch_store(w, record);
}

static void watch_trim(struct restore_watch *w);

static void watch_trimmed(int rc, const Store__Result *result, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct restore_watch *w = arg;

    if (!watch_succeeded(w, rc, result))
        return;
    if (result->has_more) {
        watch_trim(w);
        return;
    }
    Store__RestoreRecord *record = restore_record_read(watch_view(w), &arena);
    const uint64_t peer = w->peers[--w->peer_count].id;
    if (record)
        watch_store_without_peer(w, record, peer);
}

/* The peer would silently drop new messages at positions that the original has used, so they
 * bounce. */
static void watch_trim(struct restore_watch *w)
{
    const struct watch_peer *peer = &w->peers[w->peer_count - 1];
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    const Store__Command command = peer_info_command(&change);

    change.step = STORE__PEER_CHANGE__STEP__TRIM;
    change.peer_id = peer->id;
    change.position = peer->delivered;
    change.expire_before_us = peer->used;
    watch_propose(w, &command, watch_trimmed);
}

static void watch_synced(int rc, const Store__Result *result, void *arg)
{
    if (watch_succeeded(arg, rc, result))
        watch_trim(arg);
}

static void watch_sync(struct restore_watch *w)
{
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    const Store__Command command = peer_info_command(&change);

    change.step = STORE__PEER_CHANGE__STEP__SYNC;
    change.peer_id = w->peers[w->peer_count - 1].id;
    change.position = w->peers[w->peer_count - 1].used;
    change.previous = w->peers[w->peer_count - 1].delivered;
    watch_propose(w, &command, watch_synced);
}

static void watch_note_answer(struct restore_watch *w, const Store__RestoreRecord *record,
                              const struct restore_verdict_peer *peer)
{
    const bool is_final = record->state == RESTORE_RECORD_FINAL;

    if (!restore_record_is_waiting(record, peer->id) ||
        peer->link == RESTORE_VERDICT_LINK_UNREACHABLE ||
        (peer->link > RESTORE_VERDICT_LINK_DOWN && !is_final))
        return;
    w->peers[w->peer_count++] =
        (struct watch_peer){.id = peer->id,
                            .used = peer->position,
                            .delivered = MIN(peer->position, record->backup_us)};
}

/* Returns whether a waiting peer has been removed. */
static bool watch_forget_peer(struct restore_watch *w, Store__RestoreRecord *record,
                              struct arena *arena)
{
    for (size_t i = 0; i < record->n_waiting_peers; i++) {
        if (read_peer(watch_view(w), record->waiting_peers[i], arena))
            continue;
        watch_store_without_peer(w, record, record->waiting_peers[i]);
        return true;
    }
    return false;
}

/* ---- The original ----------------------------------------------------------------------- */

static void watch_probed(const struct restore_verdict_evidence *evidence, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf reason = {0};
    struct restore_watch *w = arg;
    Store__RestoreRecord *record = evidence ? restore_record_read(watch_view(w), &arena) : NULL;

    w->probe = NULL;
    if (!record || record->version != w->version)
        return;
    const Store__RestoreRecord__State former = record->state;
    const Store__RestoreRecord__State next =
        restore_verdict_next(record, evidence, wallclock_us(), &reason);
    if (next != former)
        restore_record_enter(record, next, watch_view(w), &arena);
    w->round_ms = loop_now_ms(w->services->loop) +
                  (next == RESTORE_RECORD_CHECKING ? WATCH_CHECKING_MS : WATCH_ROUND_MS);
    if (next == RESTORE_RECORD_PROVISIONAL || next == RESTORE_RECORD_FINAL)
        for (size_t i = 0; i < evidence->peer_count; i++)
            watch_note_answer(w, record, &evidence->peers[i]);
    if (next == former)
        return;
    if (reason.size)
        record->reason = reason.data;
    LOG_AT(next == RESTORE_RECORD_STANDBY ? LOG_LEVEL_WARN : LOG_LEVEL_INFO,
           "restore: state changed", LOG_STR("state", restore_report_state(record)),
           LOG_STR("why", record->reason), LOG_END);
    watch_store(w, record);
}

static void watch_probe(struct restore_watch *w, const Store__RestoreRecord *record)
{
    CLEANUP(read_node_authority_done) Store__AuthorityRow *own = NULL;
    const uint64_t now_ms = loop_now_ms(w->services->loop);

    /* Without our CA, one of our own nodes would look like another cluster's. */
    if (now_ms < w->round_ms ||
        (w->services->cluster && read_node_authority(watch_view(w), &own) != 1))
        return;
    w->since_ms = w->since_ms ? w->since_ms : now_ms;
    w->version = record->version;
    w->probe = restore_probe_start(w->services, record, w->since_ms, watch_probed, w);
}

/* ---- Groups ----------------------------------------------------------------------------- */

enum watch_group { WATCH_GROUP_WAITING, WATCH_GROUP_COMPLETE, WATCH_GROUP_OBSOLETE };

/* A group is obsolete once its name or one of its nodes is taken, also by the group itself. */
static enum watch_group watch_find_group(const struct statedb_view *view,
                                         const Store__RestoreGroup *group, uint64_t *ret_ids)
{
    READ_OWNED Store__GroupRow *row = NULL;
    bool is_obsolete = read_group(view, group->name, &row) == 1, is_complete = true;

    for (size_t i = 0; i < group->n_nodes; i++) {
        READ_OWNED Store__NodeRow *node = NULL;
        const bool is_member = read_node_named(view, group->nodes[i], &node) == 1;
        is_obsolete |=
            is_member && (node->group[0] || node->role == STORE__NODE_ROLE__NODE_WITNESS);
        is_complete &= is_member && node->epoch > 0;
        ret_ids[i] = is_member ? node->node_id : 0;
    }
    return is_obsolete   ? WATCH_GROUP_OBSOLETE
           : is_complete ? WATCH_GROUP_COMPLETE
                         : WATCH_GROUP_WAITING;
}

static void watch_create_group(struct restore_watch *w, const Store__RestoreGroup *group,
                               uint64_t *ids)
{
    Store__GroupPut put = STORE__GROUP_PUT__INIT;

    put.name = group->name;
    put.node_ids = ids;
    put.n_node_ids = group->n_nodes;
    put.is_ha = group->is_ha;
    put.assignment = (Store__GroupAssignment)group->assignment;
    put.fallback_s = group->fallback_s;
    log_info("restore: creating a redundancy group", LOG_STR("group", group->name));
    watch_propose(w, STORE_COMMAND(GROUP_PUT, group_put, &put), watch_stored);
}

/* Returns whether it has proposed something. */
static bool watch_groups(struct restore_watch *w, Store__RestoreRecord *record,
                         struct arena *arena)
{
    for (size_t i = 0; i < record->n_groups; i++) {
        const Store__RestoreGroup *group = record->groups[i];
        uint64_t *ids = arena_zeroed(arena, (group->n_nodes + 1) * sizeof(*ids));
        const enum watch_group found = watch_find_group(watch_view(w), group, ids);
        if (found == WATCH_GROUP_WAITING)
            continue;
        if (found == WATCH_GROUP_COMPLETE) {
            watch_create_group(w, group, ids);
        } else {
            record->groups[i] = record->groups[--record->n_groups];
            watch_store(w, record);
        }
        return true;
    }
    return false;
}

/* ---- The schedule ----------------------------------------------------------------------- */

static bool watch_needs_rounds(const Store__RestoreRecord *record)
{
    return record->state == RESTORE_RECORD_CHECKING ||
           record->state == RESTORE_RECORD_PROVISIONAL ||
           (record->state == RESTORE_RECORD_FINAL && record->n_waiting_peers > 0);
}

static bool watch_is_finished(const Store__RestoreRecord *record)
{
    return !record || (record->n_groups == 0 && !watch_needs_rounds(record) &&
                       record->state != RESTORE_RECORD_STANDBY);
}

static void watch_ticked(struct wheel_timer *timer, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct restore_watch *w = arg;
    struct replica_status status;
    /* In this order: the record arrives together with the cluster. */
    const bool is_initialised = services_context_is_initialised(w->services);
    Store__RestoreRecord *record = restore_record_read(watch_view(w), &arena);

    if (is_initialised && watch_is_finished(record))
        return;
    loop_timer_after(w->services->loop, timer, WATCH_TICK_MS);
    if (!record || w->probe || w->is_proposing)
        return;
    replica_status(w->services->replica, &status);
    const bool is_leading = status.is_leader && status.is_ready;
    if (!is_leading || !watch_needs_rounds(record))
        w->since_ms = w->round_ms = w->peer_count = 0;
    if (!is_leading)
        return;
    if (w->peer_count > 0)
        watch_sync(w);
    else if (!watch_groups(w, record, &arena) && !watch_forget_peer(w, record, &arena) &&
             watch_needs_rounds(record))
        watch_probe(w, record);
}

void *restore_watch_open(struct services_context *services)
{
    struct restore_watch *w = mem_zeroed(1, sizeof(*w));

    w->services = services;
    w->tick = (struct wheel_timer){.expired = watch_ticked, .arg = w};
    if (services->node->role == NODE_CONFIG_FULL)
        loop_timer_after(services->loop, &w->tick, WATCH_TICK_MS);
    return w;
}

void restore_watch_close(void *state)
{
    struct restore_watch *w = state;

    w->is_closed = true;
    wheel_cancel(loop_wheel(w->services->loop), &w->tick);
    if (w->probe)
        restore_probe_cancel(w->probe);
}
