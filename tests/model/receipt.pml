/* SPDX-License-Identifier: Apache-2.0 */
/* Relayed receipts. The client sends a receipt (stanza 1) and then a message (stanza 2). The
 * receipt bypasses the log if the recipient's device confirms it, and is proposed otherwise.
 *
 * After each resumption the client sends a different receipt under the same number. A receipt
 * is therefore named by the epoch in which it was sent. */
#include "session.pml"

#define BIT(n) (1 << (n))

/* The applier */
byte durable, safe;
byte stored; /* the receipt in the log; 0: none */

/* Owners */
mtype = { relayed, proposed, effective };
mtype receipt[OWNERS + 1];
bool has_message[OWNERS + 1]; /* read from the client, and not applied yet */

/* The recipient. Each set has a bit for each receipt. */
byte offered, queued, received, confirmed;
bool has_original; /* its node has applied and queued the message that the receipt refers to */

/* The client */
byte count, acked;
byte sent; /* its current receipt */

/* ---- Rules that a mutant breaks -------------------------------------------------------- */

#ifdef CONFIRMED_BY_NODE
#define CONFIRMABLE (queued | received)
#else
#define CONFIRMABLE received
#endif

#ifdef NO_FALLBACK
#define MAY_FALL_BACK false
#else
#define MAY_FALL_BACK true /* after a refusal, a timeout, or for a later durable stanza */
#endif

#ifdef OVERTAKEN_RECEIPT
#define MAY_PROPOSE_MESSAGE (receipt[me] != proposed)
#else
#define MAY_PROPOSE_MESSAGE (receipt[me] == effective || receipt[me] == 0)
#endif

#ifdef EAGER_RECEIPT
#define MAY_QUEUE true
#else
#define MAY_QUEUE has_original
#endif

#ifdef STALE_CONFIRMATION
#define IS_CONFIRMED (confirmed != 0)
#else
#define IS_CONFIRMED (confirmed & BIT(me))
#endif

/* ---- What happens ---------------------------------------------------------------------- */

#define IS_KEPT (stored == sent || received & BIT(sent))

active proctype client()
{
    d_step { connect() };
end:
    do
    :: d_step {
        at > 0 && count == 0 ->
        count = 1;
        sent = at;
        receipt[at] = relayed;
        offered = offered | BIT(at)
    }
    :: d_step { at > 0 && count == 1 -> count = 2; has_message[at] = true }
    :: d_step { at > 0 && lives[at] && acked < safe -> acked = safe; assert(IS_KEPT) }
    :: d_step { CAN_LEAVE -> leave() }
    :: d_step { CAN_ASK -> claim = epoch }
    :: d_step {
        claim > 0 ->
        if
        :: IS_CLAIM_GOOD(claim) ->
            next_epoch();
            connect();
            acked = safe;
            count = safe;
            assert(safe == 0 || IS_KEPT)
        :: else -> claim = epoch
        fi
    }
    od
}

active [OWNERS] proctype owner()
{
end:
    do
    :: d_step { CAN_DIE -> troubles--; lives[me] = false }
    :: d_step { lives[me] && me < epoch -> lives[me] = false }
    :: d_step { lives[me] && receipt[me] == relayed && IS_CONFIRMED -> receipt[me] = effective }
    :: d_step { lives[me] && receipt[me] == relayed && MAY_FALL_BACK -> receipt[me] = proposed }
    /* The applier drops a number below its last one as a duplicate. */
    :: d_step {
        me == epoch && receipt[me] == proposed ->
        receipt[me] = effective;
        if
        :: durable < 1 -> durable = 1; safe = 1; stored = me
        :: else
        fi
    }
    :: d_step {
        me == epoch && has_message[me] && MAY_PROPOSE_MESSAGE ->
        has_message[me] = false;
        durable = 2;
        safe = (receipt[me] == relayed -> safe : 2)
    }
    :: d_step { /* Progress */
        lives[me] && me == epoch && receipt[me] == effective && safe < (durable > 1 -> 2 : 1) ->
        safe++
    }

    /* The recipient's side of this owner's receipt. It may be lost at each step. */
    :: d_step { offered & BIT(me) -> offered = offered - BIT(me) }
    :: d_step {
        offered & BIT(me) && MAY_QUEUE ->
        offered = offered - BIT(me);
        assert(has_original);
        queued = queued | BIT(me)
    }
    :: d_step { queued & BIT(me) -> queued = queued - BIT(me) }
    :: d_step { queued & BIT(me) -> queued = queued - BIT(me); received = received | BIT(me) }
    :: d_step { CONFIRMABLE & ~confirmed & BIT(me) -> confirmed = confirmed | BIT(me) }
    :: d_step { me == 1 && !has_original -> has_original = true }
    od
}

/* When nothing can happen any more, both stanzas are acknowledged. */
active proctype judge()
{
    timeout -> assert(acked == 2 && durable == 2 && IS_KEPT);
#ifdef NO_END
    assert(false)
#endif
}
