/* SPDX-License-Identifier: Apache-2.0 */
/* Mutants of consensus and membership. Some break a rule that libraft itself, or one of our
 * workarounds for it (replication/raft/consensus*.c), enforces. Those change libraft's state
 * after its step. */
#include "replication/raft/consensus_core.h"
#include "replication/raft/consensus_member.h"
#include "replication/raft/consensus_peer.h"
#include "replication/read/read_generations.h"
#include "tests/sim/sim_mutant.h"

enum { PIECES_MAX = 16384 };

/* The core whose current promotion also demotes a voter, or NULL. */
static const struct consensus *swapped;

/* The highest index stored by as many members as make a majority of the voters. */
static uint64_t mutant_copied(const struct consensus *c)
{
    const struct membership *members = consensus_membership(c);
    const size_t majority = membership_voter_count(members) / 2 + 1;
    uint64_t best = 0;
    for (size_t i = 0; i < members->count; i++) {
        const uint64_t index = consensus_match(c, members->members[i].id);
        size_t copies = 0;
        for (size_t k = 0; k < members->count; k++)
            copies += consensus_match(c, members->members[k].id) >= index &&
                      (members->members[k].role == MEMBERSHIP_VOTER ||
                       sim_mutant_is(SIM_MUTANT_ANY_COPY));
        if (copies >= majority && index > best)
            best = index;
    }
    return best;
}

static void mutant_commit(struct consensus *c)
{
    if (consensus_role(c) != CONSENSUS_LEADER)
        return;
    const uint64_t index = mutant_copied(c);
    struct consensus_entry entry;
    if (index <= c->commit || !consensus_entry(c, index, &entry) ||
        (sim_mutant_is(SIM_MUTANT_ANY_COPY) && entry.term != consensus_term(c)))
        return;
    c->raft.commit_index = c->commit = index;
}

/* Splits each AppendEntries into messages of one entry, which can be lost separately.
 * consensus_core_append() splits large messages, but a short run has none that large. */
static void mutant_split(struct consensus_update *u)
{
    static struct consensus_message pieces[PIECES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < u->message_count; i++) {
        const struct consensus_message *m = &u->messages[i];
        size_t from = 0;
        do {
            if (count == PIECES_MAX)
                return; /* leave them unsplit */
            struct consensus_message *piece = &pieces[count++];
            *piece = *m;
            if (m->type != CONSENSUS_APPEND || m->entry_count == 0)
                break;
            piece->entries = m->entries + from;
            piece->entry_count = 1;
            piece->prev_log_index += from;
            if (from > 0)
                piece->prev_log_term = m->entries[from - 1].term;
            if (piece->leader_commit > piece->prev_log_index + 1)
                piece->leader_commit = piece->prev_log_index + 1;
        } while (++from < m->entry_count);
    }
    u->messages = pieces;
    u->message_count = count;
}

/* ---- Wrapped calls ----------------------------------------------------------------------- */

/* NOLINTBEGIN(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp):
 * ld names them. */

int __real_consensus_core_step(struct consensus *c, struct raft_event *event);
int __wrap_consensus_core_step(struct consensus *c, struct raft_event *event);
int __wrap_consensus_core_step(struct consensus *c, struct raft_event *event)
{
    const int rc = __real_consensus_core_step(c, event);
    if (rc == 0 && (sim_mutant_is(SIM_MUTANT_OLD_TERM) || sim_mutant_is(SIM_MUTANT_ANY_COPY)))
        mutant_commit(c);
    return rc;
}

int __real_consensus_peer_received(struct consensus *c, const struct consensus_message *in);
int __wrap_consensus_peer_received(struct consensus *c, const struct consensus_message *in);
int __wrap_consensus_peer_received(struct consensus *c, const struct consensus_message *in)
{
    struct consensus_message changed = *in;
    if (sim_mutant_is(SIM_MUTANT_ANY_VOTE) && in->type == CONSENSUS_VOTE)
        changed.last_log_term = in->term;
    return __real_consensus_peer_received(c, &changed);
}

int __real_consensus_step(struct consensus *c, const struct consensus_event *event,
                          struct consensus_update *ret_update);
int __wrap_consensus_step(struct consensus *c, const struct consensus_event *event,
                          struct consensus_update *ret_update);
int __wrap_consensus_step(struct consensus *c, const struct consensus_event *event,
                          struct consensus_update *ret_update)
{
    struct consensus_event changed = *event;
    if (sim_mutant_is(SIM_MUTANT_OLD_WRITE) && event->type == CONSENSUS_DURABLE) {
        /* An empty durable report has no effect, and returns the log's generation. */
        const struct consensus_event nothing = {.type = CONSENSUS_DURABLE};
        (void)__real_consensus_step(c, &nothing, ret_update);
        changed.generation = ret_update->generation;
        if (changed.index > consensus_last(c))
            changed.index = consensus_last(c);
    }
    const int rc = __real_consensus_step(c, &changed, ret_update);
    if (sim_mutant_is(SIM_MUTANT_OLD_TERM))
        mutant_split(ret_update);
    return rc;
}

/* Makes the replicator treat the whole log as durable when it flushes the state. */
uint64_t __real_consensus_durable(const struct consensus *c);
uint64_t __wrap_consensus_durable(const struct consensus *c);
uint64_t __wrap_consensus_durable(const struct consensus *c)
{
    return sim_mutant_is(SIM_MUTANT_EAGER_FLUSH) ? consensus_last(c)
                                                 : __real_consensus_durable(c);
}

int __real_consensus_member_set(struct consensus *c, const struct consensus_event *in);
int __wrap_consensus_member_set(struct consensus *c, const struct consensus_event *in);
int __wrap_consensus_member_set(struct consensus *c, const struct consensus_event *in)
{
    swapped = sim_mutant_is(SIM_MUTANT_TWO_AT_ONCE) && in->role == MEMBERSHIP_VOTER ? c : NULL;
    const int rc = __real_consensus_member_set(c, in);
    swapped = NULL;
    return rc;
}

int __real_membership_set(struct membership *m, uint64_t id, enum membership_role role);
int __wrap_membership_set(struct membership *m, uint64_t id, enum membership_role role);
int __wrap_membership_set(struct membership *m, uint64_t id, enum membership_role role)
{
    for (size_t i = 0; swapped && m->count > 3 && i < m->count; i++)
        if (m->members[i].role == MEMBERSHIP_VOTER && m->members[i].id != swapped->config.id) {
            m->members[i].role = MEMBERSHIP_STANDBY;
            break;
        }
    return __real_membership_set(m, id, role);
}

bool __real_membership_is_one_step(const struct membership *from, const struct membership *to);
bool __wrap_membership_is_one_step(const struct membership *from, const struct membership *to);
bool __wrap_membership_is_one_step(const struct membership *from, const struct membership *to)
{
    return swapped || __real_membership_is_one_step(from, to);
}

bool __real_consensus_is_caught_up(const struct consensus *c, uint64_t member);
bool __wrap_consensus_is_caught_up(const struct consensus *c, uint64_t member);
bool __wrap_consensus_is_caught_up(const struct consensus *c, uint64_t member)
{
    return sim_mutant_is(SIM_MUTANT_BLANK_VOTER) || __real_consensus_is_caught_up(c, member);
}

int __real_consensus_new(const struct consensus_config *config,
                         const struct consensus_boot *boot, uint64_t now_ms,
                         struct consensus **ret_consensus, struct consensus_update *ret_update);
int __wrap_consensus_new(const struct consensus_config *config,
                         const struct consensus_boot *boot, uint64_t now_ms,
                         struct consensus **ret_consensus, struct consensus_update *ret_update);
int __wrap_consensus_new(const struct consensus_config *config,
                         const struct consensus_boot *boot, uint64_t now_ms,
                         struct consensus **ret_consensus, struct consensus_update *ret_update)
{
    struct consensus_config changed = *config;
    changed.holds_only_voter &= !sim_mutant_is(SIM_MUTANT_NO_WAIT);
    return __real_consensus_new(&changed, boot, now_ms, ret_consensus, ret_update);
}

int __real_read_generations(const struct statedb_view *view, struct generations *ret_list);
int __wrap_read_generations(const struct statedb_view *view, struct generations *ret_list);
int __wrap_read_generations(const struct statedb_view *view, struct generations *ret_list)
{
    const int rc = __real_read_generations(view, ret_list);
    if (sim_mutant_is(SIM_MUTANT_NO_IDENTITY))
        generations_done(ret_list);
    return rc;
}
/* NOLINTEND(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
 */
