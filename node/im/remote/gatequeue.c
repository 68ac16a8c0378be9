/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/gatequeue.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { GATEQUEUE_AGAIN_MS = 1000 };

/* ---- The log ---------------------------------------------------------------------------- */

/* One proposal at a time: under load each tells of many. */
static void gatequeue_tell(struct gatequeue *q);

static void gatequeue_told(struct proposal *p, void *owner)
{
    struct gatequeue *q = (struct gatequeue *)p;
    struct im_worker *w = q->worker;
    (void)owner;
    q->is_telling = false;
    w->pending--;
    if (p->rc == 0) {
        q->told_to = q->telling_to;
        gatequeue_tell(q);
    } else if (!w->is_closing) {
        wheel_set(loop_wheel(w->loop), &q->again, im_worker_now_ms(w) + GATEQUEUE_AGAIN_MS);
    }
    im_worker_settled(w);
}

static void gatequeue_tell(struct gatequeue *q)
{
    struct im_worker *w = q->worker;
    Store__GateProgress gate = STORE__GATE_PROGRESS__INIT;
    Store__GateProgress *gates[] = {&gate};
    Store__Progress progress = STORE__PROGRESS__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    if (q->is_telling || q->told_to >= q->handed_to)
        return;
    gate.domain = (char *)(uintptr_t)q->domain;
    gate.last = q->telling_to = q->handed_to;
    progress.gates = gates;
    progress.n_gates = 1;
    command.body_case = STORE__COMMAND__BODY_PROGRESS;
    command.progress = &progress;
    proposal_fill(&q->proposal, &command);
    q->proposal.home = w->loop;
    q->proposal.answered = gatequeue_told;
    q->is_telling = true;
    w->pending++;
    const int rc = replica_propose(im_replica(w->im), &q->proposal);
    if (rc < 0) {
        q->proposal.rc = rc;
        gatequeue_told(&q->proposal, NULL);
    }
}

static void gatequeue_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    gatequeue_tell(arg);
}

/* ---- Handing over ----------------------------------------------------------------------- */

static void gatequeue_hand(struct gatequeue *q, const struct packet *p)
{
    q->handed_to = p->index;
    q->hand(q->arg, p);
}

void gatequeue_put(struct gatequeue *q, const struct packet *p)
{
    if (p->index <= q->handed_to)
        return;
    gatequeue_hand(q, p);
    gatequeue_tell(q);
}

/* What the feed has yet to show comes from there. */
static bool gatequeue_row(uint64_t index, const Store__InboxRow *inbox, void *arg)
{
    struct gatequeue *q = arg;
    Store__MessageRow *row = NULL;
    (void)inbox;
    if (index > q->worker->feed.position)
        return false;
    if (read_message(im_view(q->worker->im), index, &row) == 1) {
        struct packet *p = packet_of_row(row, index);
        store__message_row__free_unpacked(row, NULL);
        gatequeue_hand(q, p);
        packet_unref(p);
    }
    return true;
}

void gatequeue_begin(struct gatequeue *q)
{
    if (read_inbox(im_view(q->worker->im), span_text(q->domain), q->handed_to, gatequeue_row,
                   q) < 0)
        log_error("im: stanzas queued for a component cannot be read",
                  LOG_STR("domain", q->domain));
    gatequeue_tell(q);
}

/* ---- Life ------------------------------------------------------------------------------- */

void gatequeue_open(struct gatequeue *q, struct im_worker *w, const char *domain)
{
    q->worker = w;
    q->domain = domain;
    q->again = (struct wheel_timer){.expired = gatequeue_due, .arg = q};
}

void gatequeue_done(struct gatequeue *q)
{
    wheel_cancel(loop_wheel(q->worker->loop), &q->again);
    proposal_release(&q->proposal);
}
