/* SPDX-License-Identifier: Apache-2.0 */
/* Mutants of proposals on their way to the log, of entries that are applied, and of reads. */
#include "base/util/err.h"
#include "replication/apply/applier.h"
#include "replication/log/raftdb.h"
#include "replication/raft/consensus.h"
#include "replication/raft/proposal_dedupe.h"
#include "replication/raft/proposer.h"
#include "replication/raft/read_index.h"
#include "replication/replicator.h"
#include "tests/sim/sim_mutant.h"

static void (*answer)(struct proposal *p,
                      void *arg); /* the real callback, equal on all nodes */

static uint64_t clock_us; /* advances at each use, so nodes disagree */

static void answer_surely(struct proposal *p, void *arg)
{
    if (p->rc == ERR_UNKNOWN)
        p->rc = ERR_CLOSED;
    answer(p, arg);
}

/* ---- Wrapped calls ----------------------------------------------------------------------- */

/* NOLINTBEGIN(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp):
 * ld names them. */

int __real_replicator_new(const struct replica_config *config,
                          const struct replicator_io *world, uint64_t boot_id,
                          struct raftdb *raftdb, struct statedb *statedb,
                          struct replicator_shared *shared, struct replicator **ret_replicator,
                          struct strbuf *why);
int __wrap_replicator_new(const struct replica_config *config,
                          const struct replicator_io *world, uint64_t boot_id,
                          struct raftdb *raftdb, struct statedb *statedb,
                          struct replicator_shared *shared, struct replicator **ret_replicator,
                          struct strbuf *why);
int __wrap_replicator_new(const struct replica_config *config,
                          const struct replicator_io *world, uint64_t boot_id,
                          struct raftdb *raftdb, struct statedb *statedb,
                          struct replicator_shared *shared, struct replicator **ret_replicator,
                          struct strbuf *why)
{
    struct replicator_io changed = *world;
    answer = world->answer;
    if (sim_mutant_is(SIM_MUTANT_SURE_REFUSAL))
        changed.answer = answer_surely;
    if (sim_mutant_is(SIM_MUTANT_FORGOTTEN_OFFER))
        (void)raftdb_write_index(raftdb, RAFTDB_OFFERED, 0);
    return __real_replicator_new(config, &changed, boot_id, raftdb, statedb, shared,
                                 ret_replicator, why);
}

bool __real_proposal_dedupe_take(struct proposal_dedupe *f, uint64_t term,
                                 const struct command_header *header);
bool __wrap_proposal_dedupe_take(struct proposal_dedupe *f, uint64_t term,
                                 const struct command_header *header);
bool __wrap_proposal_dedupe_take(struct proposal_dedupe *f, uint64_t term,
                                 const struct command_header *header)
{
    return sim_mutant_is(SIM_MUTANT_GAPS) || __real_proposal_dedupe_take(f, term, header);
}

int __real_applier_apply(struct statedb_batch *batch, uint64_t index,
                         const struct command_header *header, const Store__Command *command,
                         struct arena *arena, Store__Result *ret_result);
int __wrap_applier_apply(struct statedb_batch *batch, uint64_t index,
                         const struct command_header *header, const Store__Command *command,
                         struct arena *arena, Store__Result *ret_result);
int __wrap_applier_apply(struct statedb_batch *batch, uint64_t index,
                         const struct command_header *header, const Store__Command *command,
                         struct arena *arena, Store__Result *ret_result)
{
    struct command_header changed = *header;
    if (sim_mutant_is(SIM_MUTANT_COPIES))
        changed.proposer_node = 0; /* no proposer, so no deduplication */
    if (sim_mutant_is(SIM_MUTANT_OWN_CLOCK))
        changed.stamp_us += ++clock_us;
    return __real_applier_apply(batch, index, &changed, command, arena, ret_result);
}

void __real_proposer_resend(struct proposer *p);
void __wrap_proposer_resend(struct proposer *p);
void __wrap_proposer_resend(struct proposer *p)
{
    if (sim_mutant_is(SIM_MUTANT_RENUMBERED))
        for (struct proposal *q = p->in_flight.head; q; q = q->next)
            q->sequence = ++p->sequence;
    __real_proposer_resend(p);
}

bool __real_read_index_agreed(struct read_index *r, uint64_t node, uint64_t round,
                              uint64_t term, const struct membership *members, uint64_t self);
bool __wrap_read_index_agreed(struct read_index *r, uint64_t node, uint64_t round,
                              uint64_t term, const struct membership *members, uint64_t self);
bool __wrap_read_index_agreed(struct read_index *r, uint64_t node, uint64_t round,
                              uint64_t term, const struct membership *members, uint64_t self)
{
    return sim_mutant_is(SIM_MUTANT_SURE_LEADER)
               ? r->asking_count > 0
               : __real_read_index_agreed(r, node, round, term, members, self);
}

bool __real_consensus_is_settled(const struct consensus *c);
bool __wrap_consensus_is_settled(const struct consensus *c);
bool __wrap_consensus_is_settled(const struct consensus *c)
{
    return sim_mutant_is(SIM_MUTANT_NEW_LEADER) ? consensus_role(c) == CONSENSUS_LEADER
                                                : __real_consensus_is_settled(c);
}

struct read_index_read *__real_read_index_pop(struct read_index *r, uint64_t applied);
struct read_index_read *__wrap_read_index_pop(struct read_index *r, uint64_t applied);
struct read_index_read *__wrap_read_index_pop(struct read_index *r, uint64_t applied)
{
    return __real_read_index_pop(r,
                                 sim_mutant_is(SIM_MUTANT_EARLY_READ) ? UINT64_MAX : applied);
}

/* NOLINTEND(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
 */
