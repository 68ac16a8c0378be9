/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_compare_state.h"

#include "base/util/utf8.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_peer.h"

enum { COMPARE_STATE_NAME_MAX = 200 }; /* bytes of an example */

static bool compare_state_is_kept(struct apply *a, uint64_t peer)
{
    read_peer_key(&a->key, KEYSPACE_PEER_ROW, peer, SPAN_NONE);
    return peer != ROUTING_FEDERATION && apply_has(a, KEYSPACE_MENTIONS) &&
           apply_has_level(a, LEVEL_PEER_COMPARISON);
}

Store__PeerComparisonRow *apply_compare_state_get(struct apply *a, uint64_t peer)
{

    read_peer_key(&a->key, KEYSPACE_PEER_COMPARISON, peer, SPAN_NONE);
    Store__PeerComparisonRow *row = APPLY_GET(a, KEYSPACE_MENTIONS, store__peer_comparison_row);
    if (!row) {
        row = RPC_MESSAGE_NEW(a->arena, store__peer_comparison_row);
    }
    if (!row->here) {
        row->here = RPC_MESSAGE_NEW(a->arena, peering__comparison_report);
    }
    return row;
}

void apply_compare_state_put(struct apply *a, uint64_t peer,
                             const Store__PeerComparisonRow *row)
{
    if (!compare_state_is_kept(a, peer))
        return;
    read_peer_key(&a->key, KEYSPACE_PEER_COMPARISON, peer, SPAN_NONE);
    apply_put(a, KEYSPACE_MENTIONS, &row->base);
}

void apply_compare_state_due(struct apply *a, uint64_t peer)
{
    Store__PeerComparisonRow *row = apply_compare_state_get(a, peer);

    if (row->is_due)
        return;
    row->is_due = true;
    apply_compare_state_put(a, peer, row);
}

void apply_compare_state_due_after_users(struct apply *a, uint64_t peer)
{
    const Store__PeerComparisonRow *row = apply_compare_state_get(a, peer);

    if (!row->is_receiving || row->has_users)
        apply_compare_state_due(a, peer);
}

/* A copy of a list of pointers, with space for one more. */
static void *compare_state_grown(struct apply *a, const void *list, size_t count)
{
    void *grown = arena_zeroed(a->arena, (count + 1) * sizeof(void *));

    return count > 0 ? memcpy(grown, list, count * sizeof(void *)) : grown;
}

void apply_compare_state_corrected(struct apply *a, uint64_t peer,
                                   Peering__Comparison__Kind kind, struct span name)
{
    Store__PeerComparisonRow *row = apply_compare_state_get(a, peer);
    Peering__ComparisonReport *report = row->here;
    Peering__Correction fresh = PEERING__CORRECTION__INIT;
    size_t at = 0;

    while (at < report->n_corrections && report->corrections[at]->kind != kind)
        at++;
    if (at == report->n_corrections) {
        report->corrections = compare_state_grown(a, report->corrections, at);
        report->corrections[report->n_corrections++] = &fresh;
    }
    Peering__Correction *one = report->corrections[at];
    one->kind = kind;
    one->count++;
    if (one->n_examples < APPLY_COMPARE_STATE_EXAMPLES) {
        char *example = apply_text(a, utf8_cut(name, COMPARE_STATE_NAME_MAX));
        utf8_repair(example);
        for (char *c = example; *c; c++)
            *c = (char)((unsigned char)*c < ' ' ? ' ' : *c);
        one->examples = compare_state_grown(a, one->examples, one->n_examples);
        one->examples[one->n_examples++] = example;
    }
    apply_compare_state_put(a, peer, row);
}

void apply_compare_state_lost(struct apply *a, uint64_t peer, uint64_t from_us,
                              uint64_t until_us)
{
    Store__PeerComparisonRow *row = apply_compare_state_get(a, peer);

    if (!row->here->lost_until_us)
        row->here->lost_from_us = from_us;
    row->here->lost_until_us = until_us;
    apply_compare_state_put(a, peer, row);
}

void apply_compare_state_fault(struct apply *a, uint64_t peer, const char *what)
{
    Store__PeerComparisonRow *row = apply_compare_state_get(a, peer);

    row->fault = UNCONST(what);
    row->fault_us = a->stamp_us;
    apply_compare_state_put(a, peer, row);
}
