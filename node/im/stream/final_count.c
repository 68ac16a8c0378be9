/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/final_count.h"

#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/util/macros.h"
#include "base/util/mem.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/stream/progress.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"

struct final_count_entry {
    char session_id[SESSION_ID_SIZE];
    uint64_t epoch, safe;
};

static struct span final_count_id(const struct final_count_entry *e)
{
    return span_of(e->session_id, SESSION_ID_SIZE);
}

static bool final_count_is_missing(const struct im_worker *w, const struct final_count_entry *e)
{
    READ_OWNED Store__SessionRow *row = NULL;
    if (read_session(im_view(w->im), final_count_id(e), &row) < 1)
        return false;
    return row->ended_us && row->epoch == e->epoch && row->safe < e->safe;
}

static void final_count_schedule(struct final_count *f, uint64_t delay_ms)
{
    if (!f->is_proposing && !f->worker->is_closing && !wheel_is_set(&f->timer))
        loop_timer_after(f->worker->loop, &f->timer, delay_ms);
}

static void final_count_answered(int rc, const Store__Result *result, void *arg)
{
    struct final_count *f = arg;
    (void)result;
    f->is_proposing = false;
    final_count_schedule(f, rc < 0 ? PROGRESS_DELAY_MS : 0);
}

static void final_count_propose(struct final_count *f, Store__Progress *body)
{
    f->is_proposing = true;
    im_commit(f->worker, STORE_COMMAND(PROGRESS, progress, body), final_count_answered, f);
}

/* Proposes the counts that the store still lacks, and forgets the others. */
static void final_count_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    struct final_count *f = arg;
    Store__SessionProgress parts[PROGRESS_SESSIONS_MAX], *list[PROGRESS_SESSIONS_MAX];
    Store__Progress body = STORE__PROGRESS__INIT;
    struct hashmap missing = {0};
    void *value = NULL;
    body.sessions = list;
    for (size_t position = 0; hashmap_next(&f->counts, &position, NULL, &value);) {
        struct final_count_entry *e = value;
        if (!final_count_is_missing(f->worker, e)) {
            free(e);
            continue;
        }
        hashmap_set(&missing, final_count_id(e), e);
        if (body.n_sessions == PROGRESS_SESSIONS_MAX)
            continue;
        Store__SessionProgress *part = &parts[body.n_sessions];
        store__session_progress__init(part);
        part->session_id = (ProtobufCBinaryData){SESSION_ID_SIZE, (uint8_t *)e->session_id};
        part->epoch = e->epoch;
        part->safe = e->safe;
        list[body.n_sessions++] = part;
    }
    hashmap_done(&f->counts);
    f->counts = missing;
    if (body.n_sessions && !f->worker->is_closing)
        final_count_propose(f, &body);
}

void final_count_keep(struct final_count *f, const struct live_session *l)
{
    struct final_count_entry e = {.epoch = l->epoch, .safe = l->safe};
    memcpy(e.session_id, l->id, SESSION_ID_SIZE);
    if (e.safe == 0 || !final_count_is_missing(f->worker, &e))
        return;
    struct final_count_entry *kept = hashmap_find(&f->counts, final_count_id(&e));
    if (kept && kept->safe >= e.safe)
        return;
    if (!kept)
        kept = mem_zeroed(1, sizeof(*kept));
    *kept = e;
    hashmap_set(&f->counts, final_count_id(kept), kept);
    final_count_schedule(f, 0);
}

uint64_t final_count_of(const struct final_count *f, const Store__SessionRow *row)
{
    const struct span id = span_of(row->session_id.data, row->session_id.len);
    const struct final_count_entry *e = hashmap_find(&f->counts, id);
    const struct live_session *mirror = hashmap_find(&f->worker->mirrors, id);
    uint64_t safe = MAX(row->safe, row->durable_n);
    if (e && e->safe > safe)
        safe = e->safe;
    if (mirror && mirror->epoch == row->epoch && mirror->safe > safe)
        safe = mirror->safe;
    return safe;
}

void final_count_open(struct final_count *f, struct im_worker *w)
{
    f->worker = w;
    f->timer = (struct wheel_timer){.expired = final_count_due, .arg = f};
}

void final_count_done(struct final_count *f)
{
    void *value = NULL;
    wheel_cancel(loop_wheel(f->worker->loop), &f->timer);
    for (size_t position = 0; hashmap_next(&f->counts, &position, NULL, &value);)
        free(value);
    hashmap_done(&f->counts);
}
