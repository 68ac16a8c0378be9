/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/restore/restore_report.h"

#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_peer.h"

static const struct {
    const char *name, *text, *hint;
} report_states[] = {
    [RESTORE_RECORD_CHECKING] = {"checking",
                                 "this restored cluster is checking whether the original runs",
                                 "wait a moment; presencectl cluster restore-status shows the "
                                 "result"},
    [RESTORE_RECORD_STANDBY] =
        {"standby",
         "this restored cluster is on standby, and acts towards no other "
         "system",
         "to replace the original, stop all its nodes and run: "
         "presencectl cluster takeover"},
    [RESTORE_RECORD_PROVISIONAL] = {"provisional",
                                    "this restored cluster has replaced the original, and goes "
                                    "on standby if that returns within 24 hours",
                                    "to make it final now: presencectl cluster takeover"},
    [RESTORE_RECORD_FINAL] = {"final", "this restored cluster has replaced the original", ""},
    [RESTORE_RECORD_ISOLATED] =
        {"isolated", "this cluster is an isolated copy, and contacts no other system",
         "to replace the original, restore again without --isolated"},
};

/* A state of a later version counts as standby, as it does for egress. */
static size_t report_row(const Store__RestoreRecord *record)
{
    return (size_t)record->state <= RESTORE_RECORD_ISOLATED ? record->state
                                                            : RESTORE_RECORD_STANDBY;
}

const char *restore_report_state(const Store__RestoreRecord *record)
{
    return report_states[report_row(record)].name;
}

Admin__RestoreReport *restore_report_make(const struct statedb_view *view,
                                          const Store__RestoreRecord *record,
                                          struct arena *arena)
{
    Admin__RestoreReport *report = RPC_MESSAGE_NEW(arena, admin__restore_report);

    report->state = arena_text(arena, span_text(restore_report_state(record)));
    report->text = arena_printf(arena, "%s%s%s", report_states[report_row(record)].text,
                                record->reason[0] ? ": " : "", record->reason);
    report->hint = arena_text(arena, span_text(report_states[report_row(record)].hint));
    report->backup_us = record->backup_us;
    report->restored_us = record->restored_us;
    report->waiting_peers = arena_zeroed(arena, (record->n_waiting_peers + 1) * sizeof(void *));
    for (size_t i = 0; i < record->n_waiting_peers; i++) {
        const Store__PeerRow *peer = read_peer(view, record->waiting_peers[i], arena);
        if (peer)
            report->waiting_peers[report->n_waiting_peers++] = peer->name;
    }
    report->waiting_groups = arena_zeroed(arena, (record->n_groups + 1) * sizeof(void *));
    for (size_t i = 0; i < record->n_groups; i++) {
        Admin__RestoreWaitingGroup *group =
            RPC_MESSAGE_NEW(arena, admin__restore_waiting_group);
        group->name = record->groups[i]->name;
        group->nodes = record->groups[i]->nodes;
        group->n_nodes = record->groups[i]->n_nodes;
        report->waiting_groups[report->n_waiting_groups++] = group;
    }
    return report;
}
