/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/consensus.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/raft/consensus_backlog.h"
#include "replication/raft/consensus_boot.h"
#include "replication/raft/consensus_core.h"
#include "replication/raft/consensus_defer.h"
#include "replication/raft/consensus_member.h"
#include "replication/raft/consensus_peer.h"

/* Interval for repeating InstallSnapshot to a follower that needs compacted entries. It may
 * have missed the message or given up. A follower that is already fetching ignores the
 * repeat. */
enum { OFFER_AGAIN_MS = 3000 };

void *consensus_block_new(size_t size)
{
    void *block = raft_malloc(size);
    if (!block)
        abort();
    return block;
}

bool consensus_entry(const struct consensus *c, uint64_t index,
                     struct consensus_entry *ret_entry)
{
    const struct log_cache_entry *e = log_cache_find(&c->cache, index);
    if (!e)
        return false;
    *ret_entry = (struct consensus_entry){
        .term = e->term, .type = (enum consensus_entry_type)e->type, .payload = e->payload};
    return true;
}

/* Fence b (libraft workaround). Raft paper, sections 5.4.2 and 8: a new leader knows which
 * entries are committed only after it has committed one of its own term. */
static int ensure_own_entry(struct consensus *c)
{
    const struct consensus_update *out = c->update;
    for (uint64_t i = 0; i < out->append_count; i++) {
        const struct log_cache_entry *e = log_cache_find(&c->cache, out->append_from + i);
        if (e && e->term == raft_current_term(&c->raft)) {
            c->own_index = out->append_from + i;
            return 0;
        }
    }
    c->own_index = c->last + 1;
    return consensus_core_barrier(c);
}

static int post_durable(struct consensus *c)
{
    const enum raft_state state = raft_state(&c->raft);
    if (c->durable <= c->posted || c->is_installing ||
        (state != RAFT_LEADER && state != RAFT_FOLLOWER))
        return 0;
    struct raft_event event = consensus_core_event(c, RAFT_PERSISTED_ENTRIES);
    event.persisted_entries.index = c->durable;
    c->posted = c->durable;
    return consensus_core_step(c, &event);
}

/* ---- Events --------------------------------------------------------------------------- */

static int step_durable(struct consensus *c, const struct consensus_event *in)
{
    uint64_t index = in->index;
    const uint64_t kept = MIN(c->cut_count, CONSENSUS_CORE_CUTS_MAX);
    if (c->generation - in->generation > kept)
        return 0; /* its truncations are forgotten; a newer report covers it */
    for (uint64_t i = c->cut_count - kept; i < c->cut_count; i++) {
        const struct consensus_core_cut *cut = &c->cuts[i % CONSENSUS_CORE_CUTS_MAX];
        if (cut->generation > in->generation && index >= cut->index)
            index = cut->index - 1;
    }
    if (index > c->last)
        return ERR_INVALID;
    if (index > c->durable)
        c->durable = index;
    return post_durable(c);
}

/* Increments the term. libraft lets a sole voter elect itself without a new term, so two
 * incarnations or two successive nodes could be leader in one term and write different entries
 * at the same (index, term). That would violate Log Matching (Raft paper, section 5.3). */
static int leave_term(struct consensus *c)
{
    char address[CONSENSUS_CORE_ADDRESS_SIZE];
    (void)snprintf(address, sizeof(address), "%" PRIu64, c->config.id);
    /* Inject a RequestVote with an empty log: libraft refuses the vote but adopts its term. */
    struct raft_message message = {
        .type = RAFT_REQUEST_VOTE, .server_id = c->config.id, .server_address = address};
    message.request_vote = (struct raft_request_vote){.version = 2,
                                                      .term = raft_current_term(&c->raft) + 1,
                                                      .candidate_id = c->config.id,
                                                      .disrupt_leader = true};
    struct raft_event event = consensus_core_event(c, RAFT_RECEIVE);
    event.receive.message = &message;
    const size_t old_count = c->update->message_count;
    const int rc = consensus_core_step(c, &event);
    c->update->message_count = old_count; /* drop the refusal */
    return rc;
}

/* Fence p (libraft workaround): the core takes a member for unreachable if it has not answered
 * since the previous tick, however recent that was, and then sends its next entry only with a
 * heartbeat. So the interval that the core checks is extended to an election timeout. */
static void extend_contact_interval(struct consensus *c)
{
    const uint64_t span_ms = MIN(c->raft.now - c->elected_ms, c->raft.election_timeout);
    c->raft.election_timer_start = MIN(c->raft.election_timer_start, c->raft.now - span_ms);
}

static int step_tick(struct consensus *c)
{
    if (c->raft.now < raft_timeout(&c->raft))
        return 0; /* fence h: libraft must not get an early timeout */
    const struct membership *members = consensus_membership(c);
    const bool is_sole = raft_state(&c->raft) != RAFT_LEADER &&
                         membership_is_voter(members, c->config.id) &&
                         membership_voter_count(members) == 1;
    if (c->is_held || (is_sole && (c->posted < c->last || c->is_installing))) {
        c->raft.election_timer_start = c->raft.now;
        return 0;
    }
    /* Fence l (libraft workaround): a candidate that has become the sole voter would wait for
     * votes forever. */
    if (is_sole) {
        const int rc = leave_term(c);
        if (rc < 0)
            return rc;
        c->raft.election_timer_start = 0; /* expire the timer now */
    }
    if (raft_state(&c->raft) == RAFT_LEADER)
        extend_contact_interval(c);
    struct raft_event event = consensus_core_event(c, RAFT_TIMEOUT);
    return consensus_core_step(c, &event);
}

static int step_hold(struct consensus *c, bool is_held)
{
    if (c->is_held && !is_held)
        c->raft.election_timer_start = 0;
    c->is_held = is_held;
    return is_held && raft_state(&c->raft) != RAFT_FOLLOWER ? leave_term(c) : 0;
}

static int step_proposed(struct consensus *c, const struct consensus_event *in)
{
    if (raft_state(&c->raft) != RAFT_LEADER || in->payload_count == 0) {
        raft_free(in->block);
        return in->payload_count ? ERR_NOT_LEADER : ERR_INVALID;
    }
    struct raft_entry *entries = arena_zeroed(&c->arena, in->payload_count * sizeof(*entries));
    for (size_t i = 0; i < in->payload_count; i++)
        entries[i] = (struct raft_entry){
            .term = raft_current_term(&c->raft),
            .type = RAFT_COMMAND,
            .buf = {UNCONST(in->payloads[i].ptr), in->payloads[i].size},
            .batch = in->block,
        };
    c->update->proposed_index = c->last + 1;
    c->update->proposed_term = raft_current_term(&c->raft);
    return consensus_core_submit(c, entries, in->payload_count);
}

static int step_changed(struct consensus *c, uint64_t index, struct span payload)
{
    struct raft_event event = consensus_core_event(c, RAFT_CONFIGURATION);
    if (index > c->commit ||
        consensus_core_configuration(payload, &event.configuration.conf) < 0)
        return consensus_core_break(c);
    event.configuration.index = index;
    return consensus_core_step(c, &event);
}

static int step_compacted(struct consensus *c, const struct consensus_event *in)
{
    const struct consensus_snapshot *s = &in->snapshot;
    struct consensus_entry entry;
    if (s->index <= c->snapshot.index || s->index > c->apply_to || c->is_installing ||
        consensus_core_fetch(c, s->index, &entry) < 0 || entry.term != s->term)
        return ERR_INVALID;
    struct raft_event event = consensus_core_event(c, RAFT_SNAPSHOT);
    event.snapshot.metadata.index = s->index;
    event.snapshot.metadata.term = s->term;
    event.snapshot.metadata.configuration_index = s->configuration_index;
    event.snapshot.trailing = in->trailing;
    const int rc =
        consensus_core_configuration(s->configuration, &event.snapshot.metadata.configuration);
    if (rc < 0)
        return ERR_INVALID;
    strbuf_clear(&c->snapshot_configuration);
    strbuf_add(&c->snapshot_configuration, s->configuration);
    c->snapshot = *s;
    c->snapshot.configuration = strbuf_span(&c->snapshot_configuration);
    return consensus_core_step(c, &event);
}

/* Fence j (libraft workaround): libraft gets InstallSnapshot only after the snapshot is fetched
 * and verified. It is attributed to the current leader, which is safe because committed state
 * stays valid in later terms. */
static int step_pulled(struct consensus *c, const struct consensus_snapshot *s)
{
    const uint64_t leader = consensus_leader(c);
    if (raft_state(&c->raft) != RAFT_FOLLOWER || leader == 0 || c->is_installing)
        return ERR_NOT_LEADER;
    char address[CONSENSUS_CORE_ADDRESS_SIZE];
    (void)snprintf(address, sizeof(address), "%" PRIu64, leader);
    struct raft_message message = {
        .type = RAFT_INSTALL_SNAPSHOT, .server_id = leader, .server_address = address};
    struct raft_install_snapshot *install = &message.install_snapshot;
    install->term = raft_current_term(&c->raft);
    install->last_index = s->index;
    install->last_term = s->term;
    install->conf_index = s->configuration_index;
    if (s->index == 0 || s->term == 0 || s->index <= c->apply_to ||
        consensus_core_configuration(s->configuration, &install->conf) < 0)
        return ERR_INVALID;
    struct raft_event event = consensus_core_event(c, RAFT_RECEIVE);
    event.receive.message = &message;
    return consensus_core_step(c, &event);
}

static int step_installed(struct consensus *c, uint64_t index)
{
    if (!c->is_installing || index != c->installing.index ||
        raft_state(&c->raft) != RAFT_FOLLOWER)
        return consensus_core_break(c);
    struct raft_event event = consensus_core_event(c, RAFT_PERSISTED_SNAPSHOT);
    event.persisted_snapshot.metadata = c->installing;
    event.persisted_snapshot.last = true;
    c->is_installing = false;
    c->installing = (struct raft_snapshot_metadata){0};
    c->durable = c->posted = c->last = index;
    return consensus_core_step(c, &event);
}

/* ---- Stepping and lifecycle -------------------------------------------------------------- */

static int step_event(struct consensus *c, const struct consensus_event *in)
{
    switch (in->type) {
    case CONSENSUS_RECEIVED:
        return consensus_peer_received(c, in->message);
    case CONSENSUS_FORCED: {
        const int rc = consensus_peer_received(c, in->message);
        c->heard_ms = c->raft.now - c->raft.election_timeout; /* there is no leader */
        return rc;
    }
    case CONSENSUS_HOLD:
    case CONSENSUS_RELEASE:
        return step_hold(c, in->type == CONSENSUS_HOLD);
    case CONSENSUS_DURABLE:
        return step_durable(c, in);
    case CONSENSUS_PULLED:
        return step_pulled(c, &in->snapshot);
    case CONSENSUS_INSTALLED:
        return step_installed(c, in->snapshot.index);
    case CONSENSUS_CHANGED:
        return step_changed(c, in->index, in->payload);
    case CONSENSUS_COMPACTED:
        return step_compacted(c, in);
    case CONSENSUS_TICK:
        return step_tick(c);
    case CONSENSUS_PROPOSED:
        return step_proposed(c, in);
    case CONSENSUS_MEMBER_SET:
    case CONSENSUS_MEMBER_REMOVED:
        return consensus_member_set(c, in);
    case CONSENSUS_CATCH_UP:
        return consensus_member_catch_up(c, in->member);
    case CONSENSUS_TRANSFER: {
        if (raft_state(&c->raft) != RAFT_LEADER)
            return ERR_NOT_LEADER;
        struct raft_event event = consensus_core_event(c, RAFT_TRANSFER);
        event.transfer.server_id = in->member;
        return consensus_core_step(c, &event);
    }
    }
    return ERR_INVALID;
}

struct position {
    enum consensus_role role;
    uint64_t term, leader, commit;
};

static struct position position_of(const struct consensus *c)
{
    return (struct position){.role = consensus_role(c),
                             .term = consensus_term(c),
                             .leader = consensus_leader(c),
                             .commit = c->commit};
}

/* Runs after every event: reports a withheld durable index, appends a new leader's barrier
 * entry, and sends the new commit index. */
static int conclude(struct consensus *c, const struct position *before)
{
    int rc = post_durable(c);
    struct position now = position_of(c);
    const bool is_new_leader = now.role == CONSENSUS_LEADER &&
                               (before->role != CONSENSUS_LEADER || before->term != now.term);
    if (is_new_leader)
        c->elected_ms = c->raft.now;
    if (rc == 0 && is_new_leader)
        rc = ensure_own_entry(c);
    now = position_of(c);
    if (now.role != CONSENSUS_LEADER || is_new_leader)
        memset(&c->deferral, 0, sizeof(c->deferral));
    if (rc == 0 && now.role == CONSENSUS_LEADER)
        rc = consensus_defer_conclude(c, now.commit > before->commit);
    if (rc == 0 && now.role == CONSENSUS_LEADER)
        rc = consensus_backlog_conclude(c);
    if (rc == 0 && now.role == CONSENSUS_LEADER)
        rc = consensus_core_spread(c);
    c->update->has_role_change =
        now.role != before->role || now.term != before->term || now.leader != before->leader;
    const uint64_t ready = MIN(c->commit, c->durable);
    if (ready > c->apply_to)
        c->apply_to = ready;
    c->update->apply_to = c->apply_to;
    c->update->generation = c->generation;
    return rc;
}

int consensus_step(struct consensus *c, const struct consensus_event *event,
                   struct consensus_update *ret_update)
{
    *ret_update = (struct consensus_update){0};
    if (c->is_broken) {
        if (event->type == CONSENSUS_PROPOSED)
            raft_free(event->block);
        return ERR_CORRUPT;
    }
    arena_reset(&c->arena);
    c->update = ret_update;
    if (event->now_ms > c->raft.now)
        c->raft.now = event->now_ms;
    const struct position before = position_of(c);
    int rc = step_event(c, event);
    const int concluded = c->is_broken ? ERR_CORRUPT : conclude(c, &before);
    if (concluded < 0)
        rc = consensus_core_break(c);
    c->update = NULL;
    return rc;
}

static int boot_core(struct consensus *c, const struct consensus_boot *b, bool is_sole)
{
    struct raft_snapshot_metadata metadata = {0};
    struct raft_event event = consensus_core_event(c, RAFT_START);
    if (b->has_snapshot &&
        consensus_core_configuration(b->snapshot.configuration, &metadata.configuration) < 0)
        return ERR_CORRUPT;
    consensus_boot_prepare(c, b, is_sole, &metadata, &event);
    const int rc = consensus_core_step(c, &event);
    if (rc == 0)
        consensus_boot_finish(c, b, &event);
    return rc;
}

static void free_consensus(struct consensus **c)
{
    consensus_free(*c);
}

int consensus_new(const struct consensus_config *config, const struct consensus_boot *boot,
                  uint64_t now_ms, struct consensus **ret_consensus,
                  struct consensus_update *ret_update)
{
    int rc = consensus_boot_check(boot);
    if (rc < 0 || config->id == 0 || config->seed == 0)
        return rc < 0 ? rc : ERR_INVALID;
    struct membership members;
    size_t committed = 0;
    consensus_boot_membership(boot, &members, &committed);
    const struct membership_member *self = membership_find(&members, config->id);
    const bool is_sole =
        self && self->role == MEMBERSHIP_VOTER && membership_voter_count(&members) == 1;

    CLEANUP(free_consensus) struct consensus *c = mem_zeroed(1, sizeof(*c));
    char address[CONSENSUS_CORE_ADDRESS_SIZE];
    (void)snprintf(address, sizeof(address), "%" PRIu64, config->id);
    c->config = *config;
    c->is_held = config->holds_only_voter && is_sole && members.count == 2;
    if (raft_init(&c->raft, NULL, NULL, config->id, address) != 0)
        abort();
    raft_seed(&c->raft, config->seed);
    raft_set_pre_vote(&c->raft, true);
    raft_set_election_timeout(&c->raft, config->election_timeout_ms);
    raft_set_heartbeat_timeout(&c->raft, config->heartbeat_timeout_ms);
    raft_set_install_snapshot_timeout(&c->raft, OFFER_AGAIN_MS);
    raft_set_max_inflight_entries(&c->raft, config->in_flight_max);
    c->raft.now = now_ms;

    *ret_update = (struct consensus_update){0};
    c->update = ret_update;
    const struct position before = {.role = CONSENSUS_FOLLOWER, .commit = boot->applied};
    rc = boot_core(c, boot, is_sole);
    if (rc == 0 && committed < boot->entry_count)
        rc = step_changed(c, boot->start_index + committed, boot->entries[committed].payload);
    if (rc == 0)
        rc = conclude(c, &before);
    c->update = NULL;
    if (rc < 0)
        return ERR_CORRUPT;
    *ret_consensus = STEAL(c);
    return 0;
}

void consensus_free(struct consensus *c)
{
    if (!c)
        return;
    raft_close(&c->raft, NULL);
    if (c->is_installing)
        raft_configuration_close(&c->installing.configuration);
    log_cache_done(&c->cache);
    arena_done(&c->arena);
    strbuf_done(&c->snapshot_configuration);
    free(c->messages);
    free(c);
}

void consensus_release(struct consensus *c, uint64_t index)
{
    log_cache_drop(&c->cache, MIN(index, c->durable));
}

size_t consensus_held_size(const struct consensus *c)
{
    return c->cache.size;
}

/* Casts const away: some of libraft's getters take a non-const pointer but do not write. */
static struct raft *core_of(const struct consensus *c)
{
    return UNCONST(&c->raft);
}

enum consensus_role consensus_role(const struct consensus *c)
{
    switch (raft_state(core_of(c))) {
    case RAFT_LEADER:
        return CONSENSUS_LEADER;
    case RAFT_CANDIDATE:
        return CONSENSUS_CANDIDATE;
    case RAFT_FOLLOWER:
    case RAFT_UNAVAILABLE:
        break;
    }
    return CONSENSUS_FOLLOWER;
}

uint64_t consensus_term(const struct consensus *c)
{
    return raft_current_term(&c->raft);
}

uint64_t consensus_leader(const struct consensus *c)
{
    raft_id id = 0;
    const char *address = NULL;
    raft_leader(core_of(c), &id, &address);
    return consensus_core_is_led(c) ? id : 0;
}

uint64_t consensus_commit(const struct consensus *c)
{
    return c->commit;
}

uint64_t consensus_durable(const struct consensus *c)
{
    return c->durable;
}

uint64_t consensus_last(const struct consensus *c)
{
    return c->last;
}

uint64_t consensus_last_term(const struct consensus *c)
{
    const struct raft_trail *t = &c->raft.trail;
    if (c->is_installing || t->front == t->back)
        return c->snapshot.term;
    return t->records[(t->back + t->size - 1) % t->size].term;
}

bool consensus_is_held(const struct consensus *c)
{
    return c->is_held;
}

uint64_t consensus_snapshot_index(const struct consensus *c)
{
    return c->snapshot.index;
}

uint64_t consensus_wake_at_ms(const struct consensus *c)
{
    const uint64_t core_ms = raft_timeout(&c->raft), held_ms = consensus_defer_wake_ms(c);
    const uint64_t backlog_ms = consensus_backlog_wake_ms(c);
    const uint64_t own_ms = MIN(held_ms, backlog_ms);
    return MIN(own_ms, core_ms);
}

uint64_t consensus_own_index(const struct consensus *c)
{
    return consensus_role(c) == CONSENSUS_LEADER ? c->own_index : 0;
}

bool consensus_is_settled(const struct consensus *c)
{
    return consensus_role(c) == CONSENSUS_LEADER && c->commit >= c->own_index;
}

const struct membership *consensus_membership(const struct consensus *c)
{
    struct membership *m = &((struct consensus *)UNCONST(c))->members;
    const struct raft_configuration *conf = &c->raft.configuration;
    m->count = 0;
    for (unsigned i = 0; i < conf->n && i < MEMBERSHIP_MAX; i++) {
        struct membership_member *member = &m->members[m->count++];
        member->id = conf->servers[i].id;
        member->role = (enum membership_role)conf->servers[i].role;
        const size_t size = strnlen(conf->servers[i].address, sizeof(member->address) - 1);
        memcpy(member->address, conf->servers[i].address, size);
        member->address[size] = '\0';
    }
    return m;
}

bool consensus_are_members_committed(const struct consensus *c)
{
    return c->raft.configuration_uncommitted_index == 0;
}

bool consensus_is_changing(const struct consensus *c)
{
    return consensus_role(c) == CONSENSUS_LEADER &&
           (!consensus_is_settled(c) || c->raft.configuration_uncommitted_index != 0 ||
            c->raft.leader_state.promotee_id != 0 || raft_transferee(&c->raft) != 0);
}

bool consensus_is_caught_up(const struct consensus *c, uint64_t member)
{
    int status = RAFT_CATCH_UP_NONE;
    return consensus_role(c) == CONSENSUS_LEADER &&
           raft_catch_up(core_of(c), member, &status) == 0 &&
           status == RAFT_CATCH_UP_FINISHED && /* stays set for the whole term */
           consensus_match(c, member) >= c->raft.trail.offset;
}

/* An election takes two round trips, and TCP needs about as long to repair a loss. */
void consensus_set_round_trip(struct consensus *c, unsigned round_trip_ms)
{
    if (round_trip_ms == c->round_trip_ms)
        return;
    c->round_trip_ms = round_trip_ms;
    raft_set_election_timeout(&c->raft, c->config.election_timeout_ms + 4 * round_trip_ms);
}

uint64_t consensus_match(const struct consensus *c, uint64_t member)
{
    raft_index index = 0;
    if (consensus_role(c) != CONSENSUS_LEADER ||
        raft_match_index(&c->raft, member, &index) != 0)
        return 0;
    return index;
}
