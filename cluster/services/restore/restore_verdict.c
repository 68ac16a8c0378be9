/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/restore/restore_verdict.h"

enum { VERDICT_SILENT_MS = 3000 }; /* three heartbeats, by default */

enum restore_verdict_link restore_verdict_of_link(const Peering__LinkState *answer,
                                                  uint64_t watched_ms, bool is_waiting)
{
    if (answer->silent_ms < watched_ms)
        return RESTORE_VERDICT_LINK_ALIVE;
    /* is_up outlasts an election in the original, and its death by some seconds. */
    if (is_waiting && (answer->is_up || answer->silent_ms < VERDICT_SILENT_MS))
        return RESTORE_VERDICT_LINK_UNDECIDED;
    return RESTORE_VERDICT_LINK_DOWN;
}

/* The name of a peer with this result, or NULL. */
static const char *verdict_peer_with(const struct restore_verdict_evidence *e,
                                     enum restore_verdict_link link)
{
    for (size_t i = 0; i < e->peer_count; i++)
        if (e->peers[i].link == link)
            return e->peers[i].name;
    return NULL;
}

/* Only authenticated answers stop a cluster that is already in service. */
static bool verdict_may_run(const Store__RestoreRecord *record,
                            const struct restore_verdict_evidence *e, struct strbuf *why)
{
    const bool is_checking = record->state == RESTORE_RECORD_CHECKING;
    const char *linked = verdict_peer_with(e, RESTORE_VERDICT_LINK_ALIVE);

    if (e->node == RESTORE_VERDICT_NODE_RUNS)
        strbuf_printf(why, "node %s of the original cluster answered", e->node_name);
    else if (linked)
        strbuf_printf(why, "peer %s still heard from the original cluster", linked);
    else if (is_checking && e->node == RESTORE_VERDICT_NODE_UNKNOWN)
        strbuf_printf(why,
                      "a cluster with another CA answered at the address of the original's "
                      "node %s",
                      e->node_name);
    else
        return false;
    return true;
}

Store__RestoreRecord__State restore_verdict_next(const Store__RestoreRecord *record,
                                                 const struct restore_verdict_evidence *e,
                                                 uint64_t now_us, struct strbuf *ret_reason)
{
    if (record->state != RESTORE_RECORD_CHECKING && record->state != RESTORE_RECORD_PROVISIONAL)
        return record->state;
    if (verdict_may_run(record, e, ret_reason))
        return RESTORE_RECORD_STANDBY;
    if (record->state == RESTORE_RECORD_PROVISIONAL)
        return now_us >= record->changed_us + RESTORE_VERDICT_PROVISIONAL_US
                   ? RESTORE_RECORD_FINAL
                   : RESTORE_RECORD_PROVISIONAL;
    if (verdict_peer_with(e, RESTORE_VERDICT_LINK_UNDECIDED))
        return RESTORE_RECORD_CHECKING;
    return record->is_confirmed ? RESTORE_RECORD_FINAL : RESTORE_RECORD_PROVISIONAL;
}
