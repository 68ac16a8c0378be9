/* SPDX-License-Identifier: Apache-2.0 */
/* Passes new entries to the log writer. Entries that are already committed may wait, so that
 * one sync covers many (consensus_defer.h). They are applied meanwhile, but the state is never
 * flushed ahead of the log: when a flush is due, applying pauses until the log is synced. */
#include <assert.h>

#include "base/util/cleanup.h"
#include "replication/log/log_writer.h"
#include "replication/replicator_core.h"
#include "replication/state/statedb_flush.h"

enum {
    LOG_DEFERRED_MS = 50, /* well below a heartbeat: it delays acknowledgements */
    LOG_DEFERRED_ENTRIES_MAX = 1024,
    LOG_DEFERRED_SIZE_MAX = 1 << 20,
    LOG_EAGER_MS = 250, /* time without deferral, see replicator_log_expect_flush() */
    LOG_POSITIONS_MS =
        500, /* changed positions go with an entry after this time, or alone after twice that */
};

void replicator_log_write(struct replicator *r)
{
    struct replicator_unwritten *w = &r->unwritten;
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    if (!w->request)
        return;
    if (r->positions.is_changed && now_ms - w->positions_ms >= LOG_POSITIONS_MS) {
        CLEANUP(strbuf_done) struct strbuf bytes = {0};
        positions_save(&r->positions, &bytes);
        log_writer_request_positions(w->request, strbuf_span(&bytes));
        w->positions_ms = now_ms;
    }
    r->io.append(STEAL(w->request), r->io.arg);
}

/* The members' positions must outlast a restart of all nodes, also if no entry follows. */
static void log_write_positions(struct replicator *r, uint64_t now_ms)
{
    struct replicator_unwritten *w = &r->unwritten;
    const uint64_t last = consensus_last(r->consensus);
    if (!r->positions.is_changed)
        w->positions_ms = now_ms;
    if (now_ms - w->positions_ms < 2 * (uint64_t)LOG_POSITIONS_MS || w->request ||
        consensus_durable(r->consensus) != last || r->install.stage != INSTALL_NONE)
        return;
    w->request = log_writer_request_new(w->generation, 0, last + 1);
    replicator_log_write(r);
}

static void log_add_entries(struct replicator *r, const struct consensus_update *u)
{
    struct replicator_unwritten *w = &r->unwritten;
    if (u->truncate_from)
        replicator_log_write(r);
    if (!w->request) {
        w->request = log_writer_request_new(u->generation, u->truncate_from, u->append_from);
        w->due_ms = r->io.now_ms(r->io.arg) + LOG_DEFERRED_MS;
        w->count = w->size = 0;
    }
    for (uint64_t i = 0; i < u->append_count; i++) {
        struct consensus_entry e;
        const bool exists = consensus_entry(r->consensus, u->append_from + i, &e);
        assert(exists); /* this step added it */
        log_writer_request_add(w->request, &(struct log_record){.term = e.term,
                                                                .type = (uint8_t)e.type,
                                                                .payload = e.payload});
        w->count++;
        w->size += e.payload.size;
    }
}

static bool log_is_eager(const struct replicator *r)
{
    return r->is_closing || r->unwritten.is_flush_wanted ||
           r->io.now_ms(r->io.arg) < r->unwritten.eager_until_ms;
}

void replicator_log_append(struct replicator *r, const struct consensus_update *u)
{
    struct replicator_unwritten *w = &r->unwritten;
    w->generation = MAX(u->generation, w->generation);
    if (u->append_count > 0)
        log_add_entries(r, u);
    if ((u->append_count > 0 && !u->may_defer_write) || u->must_install || u->has_role_change ||
        w->count >= LOG_DEFERRED_ENTRIES_MAX || w->size >= LOG_DEFERRED_SIZE_MAX)
        replicator_log_write(r);
}

uint64_t replicator_log_apply_to(const struct replicator *r)
{
    const uint64_t durable = consensus_durable(r->consensus);
    return durable < r->apply_to && log_is_eager(r) ? durable : r->apply_to;
}

bool replicator_log_is_behind(const struct replicator *r)
{
    return r->run.applied > consensus_durable(r->consensus);
}

void replicator_log_turn(struct replicator *r)
{
    struct replicator_unwritten *w = &r->unwritten;
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    if (statedb_flush_set_allowed(r->statedb, !replicator_log_is_behind(r)))
        w->is_flush_wanted = true;
    if (now_ms >= w->due_ms || log_is_eager(r))
        replicator_log_write(r);
    log_write_positions(r, now_ms);
    if (w->is_flush_wanted && !r->is_failed && !replicator_log_is_behind(r)) {
        w->is_flush_wanted = false;
        r->io.flush(r->io.arg);
    }
}

void replicator_log_expect_flush(struct replicator *r)
{
    r->unwritten.eager_until_ms = r->io.now_ms(r->io.arg) + LOG_EAGER_MS;
    replicator_ask_turn(r);
}

uint64_t replicator_log_wake_ms(const struct replicator *r)
{
    return r->unwritten.request ? r->unwritten.due_ms : UINT64_MAX;
}
