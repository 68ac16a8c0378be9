/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/held.h"

#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "node/im/stream/intake.h"
#include "node/im/stream/work.h"

/* ---- What other nodes are told ------------------------------------------------------------
 */

static struct work *held_told(const struct session *s, uint64_t n)
{
    struct work *work = s->works;
    while (work && !(work->is_telling && (n == 0 || work->n == n)))
        work = work->next;
    return work;
}

void held_expect(struct session *s, uint64_t n)
{
    work_new(s, n)->is_telling = true;
}

bool held_told_later(struct session *s, uint64_t n)
{
    struct work *work = held_told(s, n);
    if (work)
        work_free(s, work);
    return work != NULL;
}

void held_heard(struct session *s, uint64_t n)
{
    if (!held_told_later(s, n))
        return;
    work_finish(s, n);
    intake_go_on(s);
}

void held_stop_telling(struct session *s)
{
    for (struct work *work = held_told(s, 0); work; work = held_told(s, 0)) {
        const uint64_t n = work->n;
        work_free(s, work);
        work_finish(s, n);
    }
}

/* ---- Live stanzas --------------------------------------------------------------------- */

bool held_is_behind(const struct session *s, struct span bare)
{
    return work_barrier(s, bare, 0) != 0;
}

/* What the session showed was held up so long that its address shows something newer: the same,
 * when it goes on elsewhere, is news to who has not heard it. Who was blocked meanwhile hears
 * nothing; what he is shown when he is let in again is the newest. */
static bool held_is_old_news(const struct session *s, const struct note *note)
{
    if (note->kind != NOTE_PRESENCE || note->is_directed)
        return false;
    for (const struct live *l = s->user->lives; l; l = l->next)
        if (l->shown && !l->is_hidden && l->shown != note->presence &&
            span_equal(l->resource, s->live.resource))
            return true;
    return user_blocks(s->user, note_user(note));
}

void held_post(struct session *s, struct note *note)
{
    if (held_is_old_news(s, note)) {
        note_free(note);
        return;
    }
    if (note->after_index < s->live.last_put)
        note->after_index = s->live.last_put;
    if (note->kind != NOTE_PACKET) {
        note_send(s->worker, note);
        return;
    }
    struct packet *p = packet_ref(note->packet);
    if (!s->is_ending && packet_is_message(p)) {
        if (s->live.last_put > s->worker->feed.position)
            feed_follow(s->worker, s->live.last_put); /* carbons keep the order, too */
        delivery_carbons(s->user, session_info_id(s), p);
    }
    passage_said(&s->said, s->worker, note_user(note), p->is_carbon_sent);
    const int rc = note_post(s->worker->im, s->worker, note);
    if (rc < 0) {
        note_free(note);
        delivery_bounce(s->worker, p, "resource-constraint");
    }
    packet_unref(p);
}

void held_put(struct session *s, uint64_t n, struct note *note)
{
    const struct span bare = note_user(note);
    const uint64_t behind = work_barrier(s, bare, 0);
    if (behind == 0) {
        held_post(s, note);
        return;
    }
    struct work *work = work_new(s, n);
    work->note = note;
    work->behind = behind;
    work->target = bare;
}

static void held_passed(struct passage_wait *wait)
{
    intake_go_on(((struct work *)((char *)wait - offsetof(struct work, passage)))->session);
}

bool held_holds(struct work *work)
{
    const struct session *s = work->session;
    bool is_behind_one = false;
    if (!work->packet)
        return false;
    for (const struct work *at = s->works; at != work; at = at->next) {
        const bool is_to_same = span_equal(at->target, work->target);
        if (is_to_same && at->note)
            return true;
        is_behind_one = is_behind_one || (is_to_same && at->packet);
    }
    if (is_behind_one) /* it has waited for both */
        return false;
    work->passage.over = held_passed;
    return passage_holds(&work->passage, &s->said, s->worker, s->live.bare, work->target);
}

static struct work *held_behind(const struct session *s, uint64_t n)
{
    struct work *work = s->works;
    while (work && !(work->note && work->behind == n))
        work = work->next;
    return work;
}

/* Posting may end the session, and with it other works: so each is looked for anew. */
void held_release(struct session *s, uint64_t n)
{
    for (struct work *work = held_behind(s, n); work; work = held_behind(s, n)) {
        const uint64_t behind = work_barrier(s, work->target, work->n);
        if (behind) {
            work->behind = behind;
            continue;
        }
        struct note *note = STEAL(work->note);
        const uint64_t mine = work->n;
        work_free(s, work);
        held_post(s, note);
        work_finish(s, mine);
    }
}

static struct work *held_outdated(const struct session *s, struct span bare)
{
    struct work *work = s->works;
    while (work && !(work->note && work->note->kind == NOTE_PRESENCE &&
                     !work->note->is_directed && span_equal(work->target, bare)))
        work = work->next;
    return work;
}

void held_outdate(struct session *s, struct span bare)
{
    for (struct work *work = held_outdated(s, bare); work; work = held_outdated(s, bare)) {
        const uint64_t n = work->n;
        work_free(s, work);
        work_finish(s, n);
    }
}
