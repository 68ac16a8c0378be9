/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/session_check.h"

#include <assert.h>

#include "node/im/core/session_info.h"
#include "node/im/core/session_state.h"
#include "node/im/stream/pending_op.h"

/* NOLINTBEGIN(readability-function-cognitive-complexity): each assert() counts as branches */
static void session_check_safe_counts(const struct session *s)
{
    const struct inbound_seq *in = &s->inbound;

    /* No count covers a stanza that the client has not sent. */
    assert(in->safe <= in->last_n);
    assert(s->safe_local <= in->last_n);
    assert(s->safe_stored <= in->last_n);
    assert(s->safe_wanted <= in->last_n);
    assert(s->live.safe <= in->last_n);
    /* The log has no more than was proposed, and the mirrors no more than has taken effect. */
    assert(s->safe_applied <= s->safe_stored);
    assert(s->safe_mirrored <= in->safe);
    /* Other nodes learn of each acknowledgement that was given without a quorum. */
    assert(s->safe_local <= s->live.local_n);
    /* XEP-0198, 4: h never goes back. */
    assert(s->safe_reported <= session_info_safe(s));
}

static void session_check_inbound(const struct inbound_seq *in)
{
    size_t open_count = 0, refused_count = 0, flight_count = 0, aside_count = 0;
    uint64_t previous = in->safe;

    for (size_t i = 0; i < in->count; i++) {
        const struct inbound_seq_entry *e = &in->entries[in->first + i];
        const bool is_open = e->state != INBOUND_SEQ_EFFECTIVE;
        const bool is_for_log = e->state == INBOUND_SEQ_WAITING ||
                                e->state == INBOUND_SEQ_FLIGHT || e->state == INBOUND_SEQ_RETRY;
        assert(e->n > previous && e->n <= in->last_n);
        assert(i > 0 || is_open);
        assert(is_for_log == (e->op != NULL));
        previous = e->n;
        open_count += is_open;
        aside_count += is_open && e->is_set_aside;
        refused_count += e->state == INBOUND_SEQ_REFUSED;
        flight_count += e->state == INBOUND_SEQ_FLIGHT;
    }
    assert(open_count == in->open_count && aside_count == in->aside_count);
    assert(refused_count == in->refused_count && flight_count == in->flight_count);
}

static void session_check_op(const struct pending_op *op)
{
    assert((op->kind == PENDING_OP_MESSAGE) == (op->packet != NULL));
    assert((op->kind == PENDING_OP_COMMAND) == (op->command != NULL));
    assert((op->kind == PENDING_OP_HELD) == (op->msg != NULL));
    assert((op->kind == PENDING_OP_RECEIPT) == (op->receipt != NULL));
    assert(pending_op_is_durable(op) || !(op->is_proposed || op->is_withdrawn));
    assert(!op->is_spooling || (op->kind == PENDING_OP_MESSAGE && op->is_withdrawn));
    assert(!op->is_set_aside || op->kind == PENDING_OP_COMMAND);
}
/* NOLINTEND(readability-function-cognitive-complexity) */

static void session_check_ops(const struct session *s)
{
    size_t flight_count = 0;

    TAILQ_EACH (op, &s->ops, entry) {
        assert(op->session == s);
        session_check_op(op);
        /* A stanza is not acknowledged before its result is known. */
        assert(!pending_op_is_durable(op) || op->n > s->inbound.safe);
        flight_count += op->is_proposed && !op->is_withdrawn;
    }
    assert(flight_count == s->inbound.flight_count);
}

static void session_check_outbound(const struct session *s)
{
    const struct outbound_queue *out = &s->outbound;

    /* An ended session has freed its queue, and keeps only the client's count. */
    assert(s->is_ending ||
           (out->acked_seq <= out->last_seq && out->written_seq <= out->last_seq));
    assert(s->acked_stored <= out->acked_seq);
    assert(out->is_reserved == (s->reservation.packet != NULL));
}

void session_check(const struct session *s)
{
    session_check_safe_counts(s);
    session_check_inbound(&s->inbound);
    session_check_ops(s);
    session_check_outbound(s);
}
