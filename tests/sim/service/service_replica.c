/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/service/service_replica.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/event/wakeup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "replication/commit_watch.h"
#include "replication/config_watch.h"
#include "replication/raft/command.h"
#include "replication/raft/proposal_queue.h"
#include "replication/replicator.h"
#include "replication/state/statedb.h"
#include "tests/sim/service/service_life.h"
#include "tests/sim/service/service_mutant.h"

enum {
    HOP_US = 100,
    HANG_US = 400 * SIM_CLOCK_MS, /* longest hang; one hop in HANG_RATE hangs */
    HANG_RATE = 8,
    LOST_RESULT_RATE = 50,                    /* one in so many */
    LEADERLESS_HANG_US = 3000 * SIM_CLOCK_MS, /* one hop in two, until there is a leader */
    LEADERLESS_LOOK_US = 10 * SIM_CLOCK_MS,
    IN_FLIGHT_MAX = 16384,
    REFUSAL_US = 2000 * SIM_CLOCK_MS,
    REFUSAL_LOOK_US = 100 * SIM_CLOCK_MS,
};

/* A copy of a proposal. The replicator never sees the caller's own, which may be freed
 * first. */
struct loop_call {
    struct proposal proposal;
    struct proposal *requester;
    struct replica *replica;
    TAILQ_ENTRY(loop_call) entry; /* pending calls, oldest first */
    uint64_t asked_us;
    bool is_sent;
};

/* The same for a read. */
struct inquiry {
    struct read_index_read read;
    struct read_index_read *requester;
    struct replica *replica;
    struct inquiry *next;
};

struct replica {
    struct sim_node *node;
    uint64_t node_id;
    struct sim_clock *clock;
    struct prng prng;
    struct commit_watch listeners;
    struct config_watch_hub config_hub;
    TAILQ_HEAD(, loop_call) calls;
    size_t count;
    struct inquiry *inquiries;
    struct sim_clock_event hop, notify_all;
    struct sim_clock_event refusal; /* for the mutant sure-refusal */
    uint64_t hung_until_us;         /* or until there is a leader */
    bool may_hang, loses_results, is_closed;
};

/* ---- Proposals -------------------------------------------------------------------------- */

static void pending_call_free(struct loop_call *e)
{
    struct replica *r = e->replica;
    TAILQ_REMOVE(&r->calls, e, entry);
    r->count--;
    proposal_release(&e->proposal);
    free(e);
}

static void pending_call_answer(struct loop_call *e, int rc)
{
    struct proposal *requester = e->requester;
    if (!requester)
        return; /* see refusal_happens() */
    e->requester = NULL;
    if (rc == 0)
        proposal_set_result(requester, e->proposal.result);
    proposal_queue_answer(requester, rc);
}

void service_replica_answered(struct proposal *p)
{
    struct loop_call *e = CONTAINER_OF(p, struct loop_call, proposal);
    const bool is_lost = p->rc == 0 && e->replica->loses_results &&
                         prng_below(&e->replica->prng, LOST_RESULT_RATE) == 0;
    pending_call_answer(e, is_lost ? ERR_UNKNOWN : p->rc);
    pending_call_free(e);
}

static bool replica_is_led(const struct replica *r)
{
    return atomic_cell_get(&sim_node_shared(r->node)->leader_id) != 0;
}

static void hop_happens(struct sim_clock_event *event, void *arg)
{
    struct replica *r = arg;
    if (r->clock->now_us < r->hung_until_us && !replica_is_led(r)) {
        sim_clock_set(r->clock, event, r->clock->now_us + LEADERLESS_LOOK_US);
        return;
    }
    TAILQ_EACH_SAFE (e, &r->calls, entry) {
        if (e->is_sent)
            continue;
        e->is_sent = true;
        replicator_propose(sim_node_replicator(r->node), &e->proposal);
    }
}

/* The mutant sure-refusal: refuses a proposal on timeout, although it may be in the log. */
static void refusal_happens(struct sim_clock_event *event, void *arg)
{
    struct replica *r = arg;
    TAILQ_EACH (e, &r->calls, entry)
        if (e->is_sent && r->clock->now_us - e->asked_us > REFUSAL_US)
            pending_call_answer(e, ERR_NO_SPACE);
    if (!TAILQ_EMPTY(&r->calls))
        sim_clock_set(r->clock, event, r->clock->now_us + REFUSAL_LOOK_US);
}

/* The delay until the replication thread reads its mailbox. It is longest while there is no
 * leader, so that an early proposal reaches the next leader after later ones have been
 * refused. */
static uint64_t replica_hop_us(struct replica *r)
{
    const uint64_t usual_us = prng_below(&r->prng, HOP_US);
    const bool is_led = replica_is_led(r);
    if (!r->may_hang || prng_below(&r->prng, is_led ? HANG_RATE : 2) > 0)
        return usual_us;
    if (!is_led)
        r->hung_until_us = r->clock->now_us + LEADERLESS_HANG_US;
    return usual_us + prng_below(&r->prng, HANG_US);
}

int replica_propose(struct replica *r, struct proposal *p)
{
    if (p->command.size <= COMMAND_HEADER_SIZE)
        return ERR_TOO_BIG;
    if (r->is_closed)
        return ERR_CLOSED;
    if (r->count >= IN_FLIGHT_MAX)
        return ERR_FULL;
    struct loop_call *e = mem_zeroed(1, sizeof(*e));
    e->replica = r;
    e->requester = p;
    e->asked_us = r->clock->now_us;
    e->proposal.home = p->home;
    e->proposal.may_wait = p->may_wait;
    strbuf_add(&e->proposal.command, strbuf_span(&p->command));
    TAILQ_APPEND(&r->calls, e, entry);
    r->count++;
    if (!r->hop.place)
        sim_clock_set(r->clock, &r->hop, r->clock->now_us + replica_hop_us(r));
    if (!r->refusal.place && service_mutant_is(SERVICE_MUTANT_SURE_REFUSAL))
        sim_clock_set(r->clock, &r->refusal, r->clock->now_us + REFUSAL_LOOK_US);
    return 0;
}

void replica_append(struct replica *r, const Store__Command *command)
{
    struct proposal p = {0};
    proposal_fill(&p, command);
    replicator_append_unowned(sim_node_replicator(r->node), strbuf_span(&p.command));
    proposal_release(&p);
}

void replica_change(struct replica *r, enum consensus_event_type type, uint64_t member,
                    enum membership_role role)
{
    replicator_change(sim_node_replicator(r->node), type, member, role);
}

/* ---- Linearizable reads ----------------------------------------------------------------- */

static void service_replica_read_end(struct message *m, void *owner)
{
    struct read_index_read *read = CONTAINER_OF(m, struct read_index_read, message);
    read->ready(read, owner);
}

static void read_has_no_home(struct message *m)
{
    (void)m; /* embedded in a caller that has ended */
}

static void inquiry_answer(struct inquiry *q, int rc)
{
    struct read_index_read *requester = q->requester;
    struct inquiry **at = &q->replica->inquiries;
    while (*at != q)
        at = &(*at)->next;
    *at = q->next;
    free(q);
    requester->rc = rc;
    requester->message =
        (struct message){.deliver = service_replica_read_end, .discard = read_has_no_home};
    loop_reply(requester->home, &requester->message);
}

void service_replica_read_ready(struct read_index_read *read)
{
    inquiry_answer(CONTAINER_OF(read, struct inquiry, read), read->rc);
}

int replica_read(struct replica *r, struct read_index_read *read)
{
    if (r->is_closed)
        return ERR_CLOSED;
    struct inquiry *q = mem_zeroed(1, sizeof(*q));
    q->requester = read;
    q->replica = r;
    q->next = r->inquiries;
    r->inquiries = q;
    if (service_mutant_is(SERVICE_MUTANT_NO_BARRIER))
        inquiry_answer(q, 0);
    else
        replicator_read(sim_node_replicator(r->node), &q->read);
    return 0;
}

/* ---- Reading ---------------------------------------------------------------------------- */

const struct statedb_view *replica_view(struct replica *r)
{
    return statedb_view(sim_node_state(r->node));
}

uint64_t replica_applied(const struct replica *r)
{
    return statedb_index(sim_node_state(r->node));
}

void replica_status(struct replica *r, struct replica_status *ret_status)
{
    const struct replicator_shared *s = sim_node_shared(r->node);
    *ret_status = (struct replica_status){.is_leader = atomic_cell_get(&s->is_leader),
                                          .is_ready = atomic_cell_get(&s->is_ready),
                                          .is_failed = atomic_cell_get(&s->is_failed),
                                          .is_in_pair = atomic_cell_get(&s->is_in_pair),
                                          .is_needed = atomic_cell_get(&s->is_needed),
                                          .node_id = r->node_id,
                                          .epoch = atomic_cell_get(&s->epoch),
                                          .leader_id = atomic_cell_get(&s->leader_id),
                                          .term = atomic_cell_get(&s->term),
                                          .commit_index = atomic_cell_get(&s->commit_index),
                                          .applied_index = replica_applied(r),
                                          .check_index = atomic_cell_get(&s->check_index),
                                          .check_hash = atomic_cell_get(&s->check_hash)};
}

void replica_listen(struct replica *r, struct wakeup *w)
{
    commit_watch_add(&r->listeners, wakeup_ref(w), (struct commit_watch_filter){0});
    if (replica_applied(r) > 0)
        wakeup_send(w, replica_applied(r));
}

void replica_listen_to(struct replica *r, struct wakeup *w, unsigned shard,
                       unsigned shard_count)
{
    commit_watch_add(&r->listeners, wakeup_ref(w),
                     (struct commit_watch_filter){true, shard, shard_count});
    if (replica_applied(r) > 0)
        wakeup_send(w, replica_applied(r));
}

struct commit_interest *replica_interest(struct replica *r)
{
    return &r->listeners.interest;
}

void replica_unlisten(struct replica *r, struct wakeup *w)
{
    commit_watch_remove(&r->listeners, w);
}

static void tell_all_happens(struct sim_clock_event *event, void *arg)
{
    (void)event;
    const struct replica *r = arg;
    (void)commit_watch_notify(&r->listeners, replica_applied(r), NULL);
}

struct config_watch_hub *replica_status_config_hub(struct replica *r)
{
    return &r->config_hub;
}

void service_replica_changed(struct replica *r)
{
    if (!r->is_closed)
        config_watch_hub_look(&r->config_hub, replica_view(r), sim_node_shared(r->node));
}

void service_replica_applied(struct replica *r, uint64_t index)
{
    const struct replicator *replicator = sim_node_replicator(r->node);
    service_replica_changed(r);
    if (!r->is_closed &&
        !commit_watch_notify(&r->listeners, index,
                             replicator ? replicator_news(replicator) : NULL) &&
        !r->notify_all.place)
        sim_clock_set(r->clock, &r->notify_all,
                      r->clock->now_us + (uint64_t)COMMIT_WATCH_DELAY_MS * SIM_CLOCK_MS);
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

struct replica *service_replica_new(struct sim_node *node, uint64_t node_id,
                                    struct sim_clock *clock, uint64_t seed, uint32_t faults)
{
    struct replica *r = mem_zeroed(1, sizeof(*r));
    r->node = node;
    r->node_id = node_id;
    r->clock = clock;
    r->may_hang = faults & SERVICE_FAULT_HANGS;
    r->loses_results = faults & SERVICE_FAULT_LOST_RESULTS;
    r->hop = (struct sim_clock_event){.happens = hop_happens, .arg = r};
    r->refusal = (struct sim_clock_event){.happens = refusal_happens, .arg = r};
    r->notify_all = (struct sim_clock_event){.happens = tell_all_happens, .arg = r};
    config_watch_hub_init(&r->config_hub);
    prng_seed(&r->prng, seed);
    return r;
}

void service_replica_close(struct replica *r)
{
    r->is_closed = true;
    sim_clock_cancel(r->clock, &r->hop);
    sim_clock_cancel(r->clock, &r->refusal);
    sim_clock_cancel(r->clock, &r->notify_all);
    TAILQ_EACH (e, &r->calls, entry)
        pending_call_answer(e, ERR_CLOSED);
    for (struct inquiry *q = r->inquiries, *next = NULL; q; q = next) {
        next = q->next;
        inquiry_answer(q, ERR_CLOSED);
    }
}

void service_replica_free(struct replica *r)
{
    if (!r)
        return;
    TAILQ_EACH_SAFE (e, &r->calls, entry)
        pending_call_free(e);
    sim_clock_cancel(r->clock, &r->hop);
    sim_clock_cancel(r->clock, &r->notify_all);
    commit_watch_done(&r->listeners);
    config_watch_hub_done(&r->config_hub);
    free(r);
}
