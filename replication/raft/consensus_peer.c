/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/consensus_peer.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/util/err.h"
#include "replication/raft/consensus_defer.h"

/* The largest accepted increase of the term. An absent node misses one term per election, never
 * this many. Without a limit, a faulty node could exhaust the term numbers for the whole
 * cluster. */
static constexpr uint64_t TERM_LEAP_MAX = 1ULL << 32;

static int check_append(const struct consensus *c, const struct consensus_message *in)
{
    if (raft_state((struct raft *)&c->raft) == RAFT_LEADER &&
        in->term == raft_current_term(&c->raft))
        return ERR_PROTOCOL; /* two leaders in one term */
    if (in->entry_count > CONSENSUS_MESSAGE_ENTRIES_MAX ||
        in->prev_log_index > UINT64_MAX - CONSENSUS_MESSAGE_ENTRIES_MAX ||
        (in->prev_log_index == 0) != (in->prev_log_term == 0) || in->prev_log_term > in->term)
        return ERR_PROTOCOL;
    uint64_t term = in->prev_log_term;
    for (size_t i = 0; i < in->entry_count; i++) {
        const struct consensus_entry *e = &in->entries[i];
        struct membership m;
        if (e->term < term || e->term == 0 || e->term > in->term ||
            e->type < CONSENSUS_COMMAND || e->type > CONSENSUS_CHANGE)
            return ERR_PROTOCOL;
        if (e->type == CONSENSUS_CHANGE && membership_parse(e->payload, &m) < 0)
            return ERR_PROTOCOL;
        term = e->term;
    }
    return 0;
}

/* Passes the entries [from, end) of an AppendEntries message to the core, copied into one
 * block. */
static int feed_part(struct consensus *c, struct raft_message *message,
                     const struct consensus_message *in, size_t from, size_t end)
{
    struct raft_append_entries *append = &message->append_entries;
    struct raft_entry *entries = NULL;
    size_t size = 1;
    for (size_t i = from; i < end; i++)
        size += in->entries[i].payload.size;
    char *block = NULL;
    if (end > from) {
        entries = arena_zeroed(&c->arena, (end - from) * sizeof(*entries));
        block = consensus_block_new(size);
    }
    size_t used = 0;
    for (size_t i = from; i < end; i++) {
        const struct consensus_entry *e = &in->entries[i];
        if (e->payload.size)
            memcpy(block + used, e->payload.ptr, e->payload.size);
        entries[i - from] = (struct raft_entry){.term = e->term,
                                                .type = (enum raft_entry_type)e->type,
                                                .buf = {block + used, e->payload.size},
                                                .batch = block};
        used += e->payload.size;
    }
    append->version = in->version;
    append->term = in->term;
    append->prev_log_index = in->prev_log_index + from;
    append->prev_log_term = from ? in->entries[from - 1].term : in->prev_log_term;
    append->entries = entries;
    append->n_entries = (unsigned)(end - from);
    /* Fence e (libraft workaround). Raft paper, figure 2: the commit index is min(leaderCommit,
     * index of the last new entry). */
    const uint64_t vouched = in->prev_log_index + end;
    append->leader_commit = MIN(in->leader_commit, vouched);
    struct raft_event event = consensus_core_event(c, RAFT_RECEIVE);
    event.receive.message = message;
    return consensus_core_step(c, &event);
}

/* The core rejects an AppendEntries message whose previous entry it has compacted. The leader
 * would then search ever further back, and offer a snapshot that is too old. Committed entries
 * match the leader's log, so they are acknowledged instead. */
static void acknowledge_compacted(struct consensus *c, const struct consensus_message *in)
{
    const uint64_t committed = MIN(c->apply_to, c->durable);
    struct consensus_message *answer =
        c->update->message_count ? &c->messages[c->update->message_count - 1] : NULL;
    if (!answer || answer->type != CONSENSUS_APPEND_RESULT || answer->rejected == 0 ||
        answer->term != in->term || in->prev_log_index > committed || c->is_installing)
        return;
    answer->rejected = 0;
    answer->last_log_index = committed;
}

/* Fence a (libraft workaround): the core records a CHANGE at the index of the message's first
 * entry, so the message is split before each CHANGE. After a rejected part, the rest would
 * leave a gap and is dropped. */
static int receive_append(struct consensus *c, struct raft_message *message,
                          const struct consensus_message *in)
{
    int rc = check_append(c, in);
    if (rc == 0 && in->term >= raft_current_term(&c->raft))
        c->heard_ms = c->raft.now;
    /* The core does no consistency check before entry 1. If it has compacted that entry, it
     * would treat the message as new entries. So the committed entry 1 is skipped and becomes
     * the previous entry. */
    size_t from = in->prev_log_index == 0 && in->entry_count > 0 && c->snapshot.index > 0;
    do {
        size_t end = from < in->entry_count ? from + 1 : from;
        while (end < in->entry_count && in->entries[end].type != CONSENSUS_CHANGE)
            end++;
        if (rc == 0) {
            const size_t old_count = c->update->message_count;
            const uint64_t appended = c->update->append_count;
            rc = feed_part(c, message, in, from, end);
            const bool is_refused = c->update->message_count == old_count
                                        ? c->update->append_count == appended
                                        : c->messages[old_count].rejected != 0;
            if (is_refused)
                break;
        }
        from = end;
    } while (rc == 0 && from < in->entry_count);
    if (rc == 0)
        acknowledge_compacted(c, in);
    if (rc == 0 && in->is_deferrable)
        consensus_defer_received(c, in);
    return rc;
}

/* Fence o (libraft workaround): a leader that has offered a snapshot learns how far the member
 * is only from an acknowledgement. If the one after an installation was lost, it would offer
 * the next snapshot, although it has retained the log. So the first offer is answered with the
 * committed index, and only a repeated one starts a transfer. Returns true if it answered. */
static bool acknowledge_offer(struct consensus *c, const struct consensus_message *in)
{
    const uint64_t committed = MIN(c->apply_to, c->durable);
    if (committed == 0 || (c->offered_term == in->term && c->offered_index == committed))
        return false;
    c->offered_term = in->term;
    c->offered_index = committed;
    struct consensus_message *m = consensus_core_message(c);
    m->type = CONSENSUS_APPEND_RESULT;
    m->to = in->from;
    m->term = in->term;
    m->last_log_index = committed;
    m->may_compress = true;
    return true;
}

static int receive_install(struct consensus *c, const struct consensus_message *in)
{
    struct membership m;
    if (membership_parse(in->snapshot.configuration, &m) < 0 || in->snapshot.index == 0 ||
        in->snapshot.term == 0)
        return ERR_PROTOCOL;
    if (in->term < raft_current_term(&c->raft))
        return 0;
    c->heard_ms = c->raft.now;
    if (in->snapshot.index <= c->apply_to || c->is_installing)
        return 0;
    if (in->term == raft_current_term(&c->raft) && acknowledge_offer(c, in))
        return 0;
    c->update->has_wanted = true;
    c->update->wanted_from = in->from;
    c->update->wanted = in->snapshot;
    return 0;
}

/* Fence m (libraft workaround): the core refuses to vote while it considers itself a standby.
 * But only the candidate may have the entry that made this node a voter, and it could then
 * never win. Raft dissertation, 4.1: a server votes without consulting its own configuration.
 * Sets this node's role and returns the previous one, or -1. */
static int lend_vote(struct consensus *c, int role)
{
    const struct raft_configuration *conf = &c->raft.configuration;
    for (unsigned i = 0; i < conf->n; i++)
        if (conf->servers[i].id == c->config.id) {
            const int former = conf->servers[i].role;
            conf->servers[i].role = role;
            return former;
        }
    return -1;
}

static int receive_vote(struct consensus *c, struct raft_message *message,
                        const struct consensus_message *in)
{
    message->type = RAFT_REQUEST_VOTE;
    message->request_vote = (struct raft_request_vote){
        .version = in->version,
        .term = in->term,
        .candidate_id = in->from,
        .last_log_index = in->last_log_index,
        .last_log_term = in->last_log_term,
        .disrupt_leader = in->is_disruptive || !consensus_core_is_led(c),
        .pre_vote = in->is_pre_vote};
    struct raft_event event = consensus_core_event(c, RAFT_RECEIVE);
    event.receive.message = message;
    const int role = lend_vote(c, RAFT_VOTER);
    const int rc = consensus_core_step(c, &event);
    if (role >= 0)
        (void)lend_vote(c, role);
    return rc;
}

static void note_compression(struct consensus *c, const struct consensus_message *in)
{
    for (size_t i = 0; i < MEMBERSHIP_MAX && c->deferral.followers[i].id; i++)
        if (c->deferral.followers[i].id == in->from)
            c->deferral.followers[i].accepts_compressed = in->may_compress;
}

int consensus_peer_received(struct consensus *c, const struct consensus_message *in)
{
    char address[CONSENSUS_CORE_ADDRESS_SIZE];
    (void)snprintf(address, sizeof(address), "%" PRIu64, in->from);
    struct raft_message message = {.server_id = in->from, .server_address = address};
    if (in->from == 0 || in->from == c->config.id || in->term == 0 ||
        (in->term > raft_current_term(&c->raft) &&
         in->term - raft_current_term(&c->raft) > TERM_LEAP_MAX))
        return ERR_PROTOCOL;

    const enum raft_state state = raft_state(&c->raft);
    switch (in->type) {
    case CONSENSUS_APPEND:
        message.type = RAFT_APPEND_ENTRIES;
        return receive_append(c, &message, in);
    case CONSENSUS_INSTALL:
        return receive_install(c, in);
    case CONSENSUS_APPEND_RESULT:
        note_compression(c, in);
        message.type = RAFT_APPEND_ENTRIES_RESULT;
        message.append_entries_result =
            (struct raft_append_entries_result){.version = in->version,
                                                .term = in->term,
                                                .rejected = in->rejected,
                                                .last_log_index = in->last_log_index,
                                                .features = in->features,
                                                .capacity = in->capacity};
        break;
    case CONSENSUS_VOTE:
        return receive_vote(c, &message, in);
    case CONSENSUS_VOTE_RESULT:
        if (state != RAFT_CANDIDATE)
            return 0; /* the core would read candidate fields that are not valid */
        message.type = RAFT_REQUEST_VOTE_RESULT;
        message.request_vote_result =
            (struct raft_request_vote_result){.version = in->version,
                                              .term = in->term,
                                              .vote_granted = in->is_granted,
                                              .pre_vote = in->is_pre_vote,
                                              .features = in->features,
                                              .capacity = in->capacity};
        break;
    case CONSENSUS_TIMEOUT_NOW:
        if (state != RAFT_FOLLOWER || in->from != consensus_leader(c) || c->posted < c->last)
            return 0;
        message.type = RAFT_TIMEOUT_NOW;
        message.timeout_now = (struct raft_timeout_now){.version = in->version,
                                                        .term = in->term,
                                                        .last_log_index = in->last_log_index,
                                                        .last_log_term = in->last_log_term};
        break;
    default:
        return ERR_PROTOCOL;
    }
    struct raft_event event = consensus_core_event(c, RAFT_RECEIVE);
    event.receive.message = &message;
    return consensus_core_step(c, &event);
}
