/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/marks.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/stream/output.h"
#include "replication/replica.h"

enum { RETRY_MS = 100 };

/* What one proposal asks for. */
struct marks_flight {
    struct proposal proposal; /* first */
    struct marks *marks;
    size_t count;
    struct marks_mark list[];
};

static void marks_propose(struct marks *m);

static void marks_ask(struct marks *m)
{
    if (m->is_turn_asked || m->flight_count == MARKS_FLIGHTS_MAX || m->count == 0 ||
        wheel_is_set(&m->retry))
        return;
    m->is_turn_asked = true;
    loop_at_turn_end(m->worker->loop, &m->turn);
}

static void marks_turn(struct message *message, void *owner)
{
    (void)owner;
    struct marks *m = (struct marks *)((char *)message - offsetof(struct marks, turn));
    m->is_turn_asked = false;
    marks_propose(m);
}

static void marks_turn_discard(struct message *message)
{
    struct marks *m = (struct marks *)((char *)message - offsetof(struct marks, turn));
    m->is_turn_asked = false;
}

static void marks_retry(struct wheel_timer *t, void *arg)
{
    (void)t;
    marks_propose(arg);
}

/* One mark is applied, or refused because its session went on or ended; then it is asked
 * for again, if at all, under the new epoch. */
static void marks_settle(struct im_worker *w, const struct marks_mark *mark, bool is_applied)
{
    struct session *s = hashmap_find(&w->sessions, span_of(mark->session_id, SESSION_ID_SIZE));
    if (!s || s->live.epoch != mark->epoch)
        return;
    if (is_applied) {
        outbound_marked(&s->outbound, mark->seq);
        output_pump(s);
    }
}

static void marks_push(struct marks *m, const struct marks_mark *mark)
{
    if (m->count == m->capacity) {
        m->capacity = m->capacity ? m->capacity * 2 : 64;
        m->waiting = mem_resized(m->waiting, m->capacity, sizeof(*m->waiting));
    }
    m->waiting[m->count++] = *mark;
}

static void marks_flight_free(struct marks_flight *f)
{
    proposal_release(&f->proposal);
    free(f);
}

/* Not taken now: they go again after a while, behind others, which does no harm. */
static void marks_again(struct marks *m, const struct marks_flight *f)
{
    for (size_t i = 0; i < f->count; i++)
        marks_push(m, &f->list[i]);
    if (!wheel_is_set(&m->retry))
        wheel_set(loop_wheel(m->worker->loop), &m->retry,
                  im_worker_now_ms(m->worker) + RETRY_MS);
}

static void marks_answered(struct proposal *p, void *owner)
{
    (void)owner;
    struct marks_flight *f = (struct marks_flight *)p;
    struct marks *m = f->marks;
    struct im_worker *w = m->worker;
    w->pending--;
    m->flight_count--;
    if (p->rc == 0 || p->rc == ERR_CLOSED) {
        for (size_t i = 0; i < f->count; i++) {
            const bool is_applied = p->rc == 0 && i < p->result->n_rows &&
                                    p->result->rows[i] == STORE__RESULT__OUTCOME__DONE;
            marks_settle(w, &f->list[i], is_applied);
        }
    } else {
        marks_again(m, f);
    }
    marks_flight_free(f);
    marks_ask(m);
    im_worker_settled(w);
}

/* A mark whose session went on under a new epoch meanwhile is worthless. */
static void marks_drop_stale(struct marks *m)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->count; i++) {
        const struct marks_mark *mark = &m->waiting[i];
        const struct session *s =
            hashmap_find(&m->worker->sessions, span_of(mark->session_id, SESSION_ID_SIZE));
        if (s && s->live.epoch == mark->epoch && !s->is_resuming)
            m->waiting[kept++] = *mark;
    }
    m->count = kept;
}

static struct marks_flight *marks_flight_new(struct marks *m)
{
    const size_t count = m->count < MARKS_BATCH_MAX ? m->count : MARKS_BATCH_MAX;
    struct marks_flight *f = mem_zeroed(1, sizeof(*f) + count * sizeof(f->list[0]));
    f->marks = m;
    f->count = count;
    memcpy(f->list, m->waiting, count * sizeof(f->list[0]));
    m->count -= count;
    memmove(m->waiting, m->waiting + count, m->count * sizeof(m->waiting[0]));
    return f;
}

static void marks_fill(struct marks_flight *f)
{
    Store__SendMark *marks = mem_zeroed(f->count, sizeof(*marks));
    Store__SendMark **list = (Store__SendMark **)mem_zeroed(f->count, sizeof(void *));
    for (size_t i = 0; i < f->count; i++) {
        store__send_mark__init(&marks[i]);
        marks[i].session_id.data = (uint8_t *)f->list[i].session_id;
        marks[i].session_id.len = SESSION_ID_SIZE;
        marks[i].epoch = f->list[i].epoch;
        marks[i].seq = f->list[i].seq;
        marks[i].message = f->list[i].message;
        marks[i].is_early = f->list[i].is_early;
        list[i] = &marks[i];
    }
    Store__SendMarks batch = STORE__SEND_MARKS__INIT;
    batch.n_marks = f->count;
    batch.marks = list;
    Store__Command command = STORE__COMMAND__INIT;
    command.body_case = STORE__COMMAND__BODY_SEND_MARKS;
    command.send_marks = &batch;
    proposal_fill(&f->proposal, &command);
    free((void *)list);
    free(marks);
}

static void marks_propose(struct marks *m)
{
    struct im_worker *w = m->worker;
    if (m->flight_count == MARKS_FLIGHTS_MAX)
        return;
    marks_drop_stale(m);
    if (m->count == 0)
        return;
    struct marks_flight *f = marks_flight_new(m);
    marks_fill(f);
    f->proposal.home = w->loop;
    f->proposal.answered = marks_answered;
    const int rc = replica_propose(im_replica(w->im), &f->proposal);
    if (rc < 0) {
        if (rc != ERR_CLOSED)
            marks_again(m, f);
        marks_flight_free(f);
        return;
    }
    m->flight_count++;
    w->pending++;
    marks_ask(m); /* more than a batch holds */
}

void marks_open(struct marks *m, struct im_worker *w)
{
    m->worker = w;
    m->turn.deliver = marks_turn;
    m->turn.discard = marks_turn_discard;
    m->retry.expired = marks_retry;
    m->retry.arg = m;
}

static void marks_add_to(struct marks *m, const struct session *s, struct marks_mark mark)
{
    mark.epoch = s->live.epoch;
    memcpy(mark.session_id, s->live.id, SESSION_ID_SIZE);
    marks_push(m, &mark);
    marks_ask(m);
}

void marks_add(struct marks *m, const struct session *s, uint64_t seq, uint64_t message)
{
    marks_add_to(m, s, (struct marks_mark){.seq = seq, .message = message});
}

void marks_add_early(struct marks *m, const struct session *s, uint64_t seq, uint64_t message)
{
    marks_add_to(m, s, (struct marks_mark){.seq = seq, .message = message, .is_early = true});
}

void marks_done(struct marks *m)
{
    wheel_cancel(loop_wheel(m->worker->loop), &m->retry);
    free(m->waiting);
    m->waiting = NULL;
    m->count = m->capacity = 0;
}
