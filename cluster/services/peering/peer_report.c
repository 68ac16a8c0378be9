/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_report.h"

#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "cluster/services/core/check_report.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_peer.h"

/* By Comparison.Kind. */
static const char *const peer_report_kinds[] = {"users", "room_entries", "subscriptions",
                                                "rooms"};

static struct metric *peer_report_counter(const char *kind)
{
    return metric_counter("peer_corrections_total",
                          "Items of peer clusters whose copy here a comparison has corrected.",
                          "kind", kind);
}

void peer_report_register(void)
{
    for (size_t i = 0; i < COUNT_OF(peer_report_kinds); i++)
        (void)peer_report_counter(peer_report_kinds[i]);
}

static void peer_report_add(Admin__Peer *peer, const Peering__ComparisonReport *report,
                            bool is_at_peer, struct arena *arena)
{
    for (size_t i = 0; i < report->n_corrections; i++) {
        const Peering__Correction *from = report->corrections[i];
        if ((size_t)from->kind >= COUNT_OF(peer_report_kinds))
            continue;
        Admin__PeerCorrection *to = RPC_MESSAGE_NEW(arena, admin__peer_correction);
        to->kind = UNCONST(peer_report_kinds[from->kind]);
        to->is_at_peer = is_at_peer;
        to->count = from->count;
        to->examples = from->examples;
        to->n_examples = from->n_examples;
        peer->corrections[peer->n_corrections++] = to;
    }
    if (!report->lost_until_us)
        return;
    Admin__PeerLoss *loss = RPC_MESSAGE_NEW(arena, admin__peer_loss);
    loss->is_at_peer = is_at_peer;
    loss->from_us = report->lost_from_us;
    loss->until_us = report->lost_until_us;
    peer->losses[peer->n_losses++] = loss;
}

static void peer_report_of(Admin__Peer *peer, const Store__PeerComparisonRow *row,
                           struct arena *arena)
{
    static const Peering__ComparisonReport none = PEERING__COMPARISON_REPORT__INIT;
    const Peering__ComparisonReport *here = row->reported_here ? row->reported_here : &none;
    const Peering__ComparisonReport *there = row->reported_there ? row->reported_there : &none;

    peer->compared_us = row->ended_us;
    peer->corrected_us = row->reported_us;
    peer->fault = row->fault;
    peer->corrections =
        arena_zeroed(arena, (here->n_corrections + there->n_corrections + 1) * sizeof(void *));
    peer->losses = arena_zeroed(arena, 2 * sizeof(void *));
    peer_report_add(peer, here, false, arena);
    peer_report_add(peer, there, true, arena);
}

void peer_report_fill(Admin__Peer *peer, const struct statedb_view *view, uint64_t id,
                      struct arena *arena)
{
    peer_report_of(peer, read_peer_comparison(view, id, arena), arena);
}

void peer_report_check(struct check_report *c, const Admin__Peer *peer)
{
    if (peer->fault[0])
        check_report_add(c, "peers.items", CHECK_REPORT_WARN,
                         "see the peer's log and release; presencectl peer sync compares the "
                         "clusters, and clears this finding",
                         "peer %s has sent %s, which was ignored", peer->name, peer->fault);
}

static void peer_report_log_correction(const char *name, const Admin__PeerCorrection *one)
{
    CLEANUP(strbuf_done) struct strbuf examples = {0};

    for (size_t i = 0; i < one->n_examples; i++)
        strbuf_printf(&examples, "%s%s", i ? ", " : "", one->examples[i]);
    log_warn("peering: a comparison has corrected items", LOG_STR("peer", name),
             LOG_STR("where", one->is_at_peer ? "at the peer" : "here"),
             LOG_STR("kind", one->kind), LOG_U64("count", one->count),
             LOG_STR("examples", strbuf_span(&examples).ptr));
    if (!one->is_at_peer)
        metric_add(peer_report_counter(one->kind), one->count);
}

static void peer_report_log_loss(const char *name, const Admin__PeerLoss *loss)
{
    char from[UTC_TIME_SIZE], until[UTC_TIME_SIZE];

    log_warn("peering: a restored cluster has lost what it had received in a period",
             LOG_STR("peer", name), LOG_STR("where", loss->is_at_peer ? "at the peer" : "here"),
             LOG_STR("from", utc_time_format(loss->from_us, UTC_TIME_RFC3339, from)),
             LOG_STR("until", utc_time_format(loss->until_us, UTC_TIME_RFC3339, until)));
}

bool peer_report_follow(struct peer_report_seen *seen, const struct statedb_view *view,
                        const Store__PeerRow *row)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Store__PeerComparisonRow *c = read_peer_comparison(view, row->id, &arena);
    const struct peer_report_seen before = *seen;
    Admin__Peer peer = ADMIN__PEER__INIT;

    *seen = (struct peer_report_seen){c->ended_us, c->fault_us, true};
    if (!before.is_known)
        return false;
    if (c->fault[0] && c->fault_us != before.fault_us)
        log_warn("peering: ignored a bad item of a peer", LOG_STR("peer", row->name),
                 LOG_STR("what", c->fault));
    if (c->reported_us > before.ended_us)
        peer_report_of(&peer, c, &arena);
    for (size_t i = 0; i < peer.n_corrections; i++)
        peer_report_log_correction(row->name, peer.corrections[i]);
    for (size_t i = 0; i < peer.n_losses; i++)
        peer_report_log_loss(row->name, peer.losses[i]);
    return c->ended_us != before.ended_us;
}
