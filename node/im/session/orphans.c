/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/orphans.h"

#include <string.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"
#include "node/im/sync/feed_reread.h"
#include "node/im/sync/session_mirror.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

enum {
    ORPHANS_LOOK_MS = 2000,
    ORPHANS_NODES_MAX = 64, /* node table rows that are examined */
};

/* A node's current incarnation, and since when its sessions are orphans. */
struct orphans_node {
    uint64_t id, epoch;
    uint64_t since_us; /* start time: sessions of earlier incarnations are orphans since then */
    uint64_t down_us;  /* when this incarnation went down; 0: it is up */
};

struct orphans_search {
    struct orphans_node nodes[ORPHANS_NODES_MAX];
    size_t node_count;
    uint64_t due_us;      /* end the sessions of nodes lost before this time */
    uint64_t searched_us; /* sessions of nodes lost before this time have already ended */
    struct orphans *found;
};

/* ---- Scanning --------------------------------------------------------------------------- */

/* Returns false to stop. */
static bool orphans_add_node(struct orphans_search *search, const Store__NodeRow *row)
{
    const bool is_gone = row->is_down || row->is_removed;
    /* Rows from earlier versions have no timestamps: assume the earliest time, 1. */
    search->nodes[search->node_count++] =
        (struct orphans_node){.id = row->node_id,
                              .epoch = row->epoch,
                              .since_us = row->up_us ? row->up_us : 1,
                              .down_us = is_gone ? (row->down_us ? row->down_us : 1) : 0};
    return search->node_count < ORPHANS_NODES_MAX;
}

static bool orphans_is_due(const struct orphans_search *search, const Store__SessionRow *row)
{
    for (size_t i = 0; i < search->node_count; i++) {
        const struct orphans_node *node = &search->nodes[i];
        if (node->id != row->node_id)
            continue;
        const uint64_t since_us =
            row->node_epoch < node->epoch ? node->since_us : node->down_us;
        return since_us && since_us <= search->due_us;
    }
    return false;
}

/* Returns false to stop. */
static bool orphans_look_at(struct orphans_search *search, const Store__SessionRow *row)
{
    if (row->session_id.len != SESSION_ID_SIZE || !orphans_is_due(search, row))
        return true;
    struct orphans_session *s = &search->found->sessions[search->found->count++];
    memcpy(s->id, row->session_id.data, SESSION_ID_SIZE);
    s->epoch = row->epoch;
    return search->found->count < ORPHANS_FOUND_MAX;
}

static bool orphans_is_news(const struct orphans_search *search, uint64_t lost_us)
{
    return lost_us > search->searched_us && lost_us <= search->due_us;
}

/* Whether the resume window of a lost node has expired since the last scan. If not, the scan of
 * all sessions is skipped. */
static bool orphans_may_be_there(const struct orphans_search *search)
{
    for (size_t i = 0; i < search->node_count; i++)
        if (orphans_is_news(search, search->nodes[i].since_us) ||
            orphans_is_news(search, search->nodes[i].down_us))
            return true;
    return false;
}

static void orphans_search(struct orphans *o)
{
    const struct im_worker *w = o->worker;
    const struct statedb_view *view = im_view(w->im);
    const uint64_t window_us = (uint64_t)w->settings.resume_window_ms * 1000;
    const uint64_t now_us = wallclock_us();
    struct orphans_search search = {.found = o, .searched_us = o->searched_us};
    search.due_us = now_us > window_us ? now_us - window_us : 0;
    int rc = 0;
    READ_EACH (read_node_table, it, view, &rc)
        if (!orphans_add_node(&search, it.row))
            break;
    if (rc == 0 && orphans_may_be_there(&search))
        READ_EACH (read_sessions, it, view, &rc)
            if (!orphans_look_at(&search, it.row))
                break;
    if (rc < 0)
        log_error("im: sessions cannot be read", LOG_RC(rc));
    else if (o->count == 0)
        o->searched_us = search.due_us;
}

/* ---- Ending sessions -------------------------------------------------------------------- */

static void orphans_next(struct orphans *o);

static void orphans_answered(int rc, const Store__Result *result, void *arg)
{
    struct orphans *o = arg;
    (void)result;
    o->is_proposing = false;
    if (!o->worker->is_closing && rc == 0)
        orphans_next(o);
}

static void orphans_end(struct orphans *o, struct orphans_session *s)
{
    struct im_worker *w = o->worker;
    Store__SessionEnd end = STORE__SESSION_END__INIT;
    end.session_id.data = (uint8_t *)s->id;
    end.session_id.len = SESSION_ID_SIZE;
    end.epoch = s->epoch;
    o->is_proposing = true;
    im_commit(w, STORE_COMMAND(SESSION_END, session_end, &end), orphans_answered, o);
}

/* Ends one session at a time: it is not urgent, and must not load the log. */
static void orphans_next(struct orphans *o)
{
    const struct im_worker *w = o->worker;
    struct replica_status status;
    replica_status(im_replica(w->im), &status);
    if (!status.is_leader)
        o->count = 0;
    else if (o->count == 0)
        orphans_search(o);
    if (o->count > 0)
        orphans_end(o, &o->sessions[--o->count]);
}

static void orphans_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    struct orphans *o = arg;
    feed_reread(o->worker);
    session_mirror_sweep(o->worker, false);
    if (o->worker->index == 0 && !o->is_proposing)
        orphans_next(o);
    loop_timer_after(o->worker->loop, &o->timer, ORPHANS_LOOK_MS);
}

void orphans_open(struct orphans *o, struct im_worker *w)
{
    o->worker = w;
    o->timer.expired = orphans_due;
    o->timer.arg = o;
    loop_timer_after(o->worker->loop, &o->timer, ORPHANS_LOOK_MS);
}

void orphans_close(struct orphans *o)
{
    if (o->worker)
        wheel_cancel(loop_wheel(o->worker->loop), &o->timer);
}
