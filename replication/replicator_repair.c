/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces a damaged state with another node's checkpoint. Term, vote and log stay, and the
 * node goes on voting and appending, so even a pair keeps its quorum.
 *
 *     replicator_repair() -> applying halts -> fetch() -> replicator_fetched()
 *         -> our log has the checkpoint's entry, committed and synced
 *         -> the log records the new state's place -> states exchanged -> applying resumes
 *
 * Applying halts so that the checkpoint is never older than what readers have seen. Without a
 * source it goes on, until an entry or a flush meets the damage. A crash before the log's
 * record leaves the old state; after it, the next start moves the new one into place
 * (statedb_dir.h). */
#include "base/sys/log.h"
#include "base/util/err.h"
#include "replication/replicator_core.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_damage.h"

enum {
    REPAIR_HANDOVER_MS = 1000, /* between attempts to transfer leadership */
    REPAIR_REFUSE_MS = 2000,   /* halted without a source for this long, requests are refused */
};

bool replicator_repair_is_needed(const struct replicator *r)
{
    return statedb_damage_is_found(statedb_view(r->statedb), NULL);
}

bool replicator_repair_is_halted(const struct replicator *r)
{
    return r->repair.is_blocked || r->repair.source != 0 || r->repair.is_staged;
}

static void repair_explain(const struct replicator *r, const char *what, struct strbuf *why)
{
    char file[DAMAGE_NAME_SIZE];
    (void)statedb_damage_is_found(statedb_view(r->statedb), file);
    strbuf_printf(
        why, "%s%s%s%s; no other node has a copy: restore a backup, or run presenced --salvage",
        what, file[0] ? " (" : "", file, file[0] ? ")" : "");
}

int replicator_repair_start(struct replicator *r, struct strbuf *why)
{
    r->repair.is_blocked = statedb_damage_total_cause(statedb_view(r->statedb)) != NULL;
    r->repair.since_ms = r->io.now_ms(r->io.arg);
    if (!r->repair.is_blocked || consensus_membership(r->consensus)->count > 1)
        return 0;
    repair_explain(r, statedb_damage_total_cause(statedb_view(r->statedb)), why);
    return ERR_CORRUPT;
}

bool replicator_repair_await(struct replicator *r, const char *what, struct strbuf *why)
{
    if (consensus_membership(r->consensus)->count <= 1) {
        repair_explain(r, what, why);
        return false;
    }
    if (!r->repair.is_blocked) {
        log_error("store: no entry is applied until the state is repaired",
                  LOG_STR("why", what));
        r->repair.is_blocked = true;
        r->repair.since_ms = r->io.now_ms(r->io.arg);
        replicator_ask_turn(r);
    }
    return true;
}

void replicator_repair(struct replicator *r, uint64_t source)
{
    if (r->is_failed || r->is_closing || !replicator_repair_is_needed(r))
        return;
    r->repair.source = source;
    if (source != 0)
        r->repair.since_ms = r->io.now_ms(r->io.arg);
    if (source != 0 && r->install.stage == INSTALL_NONE)
        r->io.fetch(MAX(r->run.applied, 1), source, r->io.arg);
    replicator_ask_turn(r);
}

/* A leader decides from its state which nodes are down and which vote. */
bool replicator_repair_hand_over(struct replicator *r, struct consensus_event *transfer)
{
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    const struct membership_member *source =
        membership_find(consensus_membership(r->consensus), r->repair.source);
    if (consensus_role(r->consensus) != CONSENSUS_LEADER ||
        !statedb_damage_is_replaceable(statedb_view(r->statedb)) ||
        now_ms < r->repair.handover_ms)
        return false;
    *transfer = (struct consensus_event){
        .type = CONSENSUS_TRANSFER,
        .now_ms = now_ms,
        .member = source && source->role == MEMBERSHIP_VOTER ? source->id : 0};
    r->repair.handover_ms = now_ms + REPAIR_HANDOVER_MS;
    return true;
}

bool replicator_repair_is_overdue(const struct replicator *r)
{
    return r->io.now_ms(r->io.arg) - r->repair.since_ms >= REPAIR_REFUSE_MS;
}
