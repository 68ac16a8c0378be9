/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/remote_outbox.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"

enum { REMOTE_OUTBOX_AGAIN_MS = 1000 };

/* ---- Recording the position ------------------------------------------------------------- */

/* Proposes the position. Only one proposal is in flight, so under load each covers many
 * messages. */
static void remote_outbox_report(struct remote_outbox *q);

static void remote_outbox_reported(int rc, const Store__Result *result, void *arg)
{
    struct remote_outbox *q = arg;
    (void)result;
    struct im_worker *w = q->worker;
    q->is_telling = false;
    if (rc == 0) {
        q->reported_to = q->reporting_to;
        remote_outbox_report(q);
    } else if (!w->is_closing) {
        loop_timer_after(w->loop, &q->again, REMOTE_OUTBOX_AGAIN_MS);
    }
}

static void remote_outbox_report(struct remote_outbox *q)
{
    struct im_worker *w = q->worker;
    Store__GateProgress gate = STORE__GATE_PROGRESS__INIT;
    Store__GateProgress *gates[] = {&gate};
    Store__Progress progress = STORE__PROGRESS__INIT;
    if (q->is_telling || q->reported_to >= q->confirmed_to)
        return;
    gate.domain = UNCONST(q->domain);
    gate.last = q->reporting_to = q->confirmed_to;
    progress.gates = gates;
    progress.n_gates = 1;
    q->is_telling = true;
    im_commit(w, STORE_COMMAND(PROGRESS, progress, &progress), remote_outbox_reported, q);
}

static void remote_outbox_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    remote_outbox_report(arg);
}

/* ---- Delivery --------------------------------------------------------------------------- */

static void remote_outbox_hand(struct remote_outbox *q, const struct packet *p)
{
    q->handed_to = p->index;
    if (!im_worker_settings(q->worker)->pings_components)
        q->confirmed_to = p->index;
    q->hand(q->arg, p);
}

void remote_outbox_put(struct remote_outbox *q, const struct packet *p)
{
    if (p->index <= q->handed_to)
        return;
    remote_outbox_hand(q, p);
    remote_outbox_report(q);
}

void remote_outbox_begin(struct remote_outbox *q)
{
    int rc = 0;
    /* Stops at the feed position: later messages arrive through the feed. */
    READ_EACH (read_inbox, it, im_view(q->worker->im), span_text(q->domain), q->handed_to,
               &rc) {
        READ_OWNED Store__MessageRow *row = NULL;
        if (it.index > q->worker->feed.position)
            break;
        if (read_message(im_view(q->worker->im), it.index, &row) == 1) {
            struct packet *p = packet_of_row(row, it.index);
            remote_outbox_hand(q, p);
            packet_unref(p);
        }
    }
    if (rc < 0)
        log_error("im: stanzas queued for a component cannot be read",
                  LOG_STR("domain", q->domain));
    remote_outbox_report(q);
}

void remote_outbox_confirm(struct remote_outbox *q, uint64_t index)
{
    q->confirmed_to = MAX(q->confirmed_to, index);
    if (!q->worker->is_closing)
        remote_outbox_report(q);
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

void remote_outbox_open(struct remote_outbox *q, struct im_worker *w, const char *domain)
{
    q->worker = w;
    q->domain = domain;
    q->again = (struct wheel_timer){.expired = remote_outbox_due, .arg = q};
}

void remote_outbox_done(struct remote_outbox *q)
{
    wheel_cancel(loop_wheel(q->worker->loop), &q->again);
}
