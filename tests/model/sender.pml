/* SPDX-License-Identifier: Apache-2.0 */
/* The sender's half: what a client was told is safe has taken place, once and in order, whatever
 * happens to the nodes it is connected to. From the log on it is the matter of receiver.pml. */
#include "session.pml"

/* What the client sends: messages, which are in the log when they have taken place, and one
 * change of presence, which has when another node knows of it too. */
#define STANZAS 3
#ifndef PRESENCE
#define PRESENCE 2 /* number of that stanza; 0: there is none */
#endif

/* The applier */
byte durable;              /* the last message that was taken */
byte safe;                 /* what it knows to have taken place: up to here, everything */
byte wording[STANZAS + 1]; /* of each message that is there: the epoch in which it was said */

/* Owners */
bool is_known;          /* the change of presence, elsewhere than at its owner */
byte mirrored;          /* a safe count that every other node has */
byte flying[OWNERS + 1]; /* effects on their way, a bit for each stanza */

/* The client */
byte count;             /* stanzas it has sent */
byte acked;             /* and was told to be safe */
byte said[STANZAS + 1]; /* its wording of each, as above */
bool is_refused;        /* it must log in again, and then repeats its presence */

#define BIT(n) (1 << (n))
#define IS_FLYING(n) (flying[me] & BIT(n))
#define IS_DONE(n) ((n) == PRESENCE -> is_known : (n) <= durable)
#define HAS_HAPPENED(n) ((n) == PRESENCE -> is_known : wording[n] > 0)
#define FORMER(n) ((n) - 1 == PRESENCE && PRESENCE > 0 -> (n) - 2 : (n) - 1) /* message */

/* ---- Rules that a mutant breaks -------------------------------------------------------- */

#ifdef UNFENCED_PUT
#define IS_OWNERS_WORD true
#else
#define IS_OWNERS_WORD (me == epoch)
#endif

#ifdef NO_DEDUPE
#define IS_NEW(n) true
#else
#define IS_NEW(n) ((n) > durable)
#endif

#ifdef NO_PREV
#define IS_GAP(n) false
#else
#define IS_GAP(n) (IS_OWNERS_WORD && (n) > durable && FORMER(n) != durable)
#endif

#ifdef SHOWN_AGAIN
#define IS_SHOWN_AGAIN is_known
#else
#define IS_SHOWN_AGAIN false /* its number tells that it was shown */
#endif

/* A message waits for an earlier presence, and so its entry makes all stanzas up to it safe.
 * It does not wait for the initial presence, nor in an earlier release. */
#if defined(INITIAL) || defined(LOW_SAFE)
#define MAY_PROPOSE(n) true
#define SAFE_WITH(n) (safe == (n) - 1 || mirrored == (n) - 1 -> (n) : safe)
#elif defined(LAST_PUT)
#define MAY_PROPOSE(n) true
#define SAFE_WITH(n) (n)
#else
#define MAY_PROPOSE(n) (PRESENCE == 0 || (n) < PRESENCE || is_known)
#define SAFE_WITH(n) (n)
#endif

/* The next owner of a session whose messages did not wait for the initial presence. */
#ifdef UNCHECKED_PRESENCE
#define HAS_INITIAL_PRESENCE true
#else
#define HAS_INITIAL_PRESENCE is_known
#endif

#if defined(ACK_ON_RECEIPT)
#define CAN_ACK (acked < count)
#elif defined(ACK_FROM_MEMORY)
#define CAN_ACK (acked < count && IS_DONE(acked + 1))
#else
#define CAN_ACK (acked < safe || acked < mirrored)
#endif

/* What the claim of the next owner carries. */
#ifdef ONE_MIRROR
#define CLAIMED_SAFE 0 /* another node acknowledged the count, but not this one */
#else
#define CLAIMED_SAFE mirrored
#endif

/* ---- What happens ---------------------------------------------------------------------- */

/* A stanza has its effect. A message behind a gap is refused; its owner will propose it again,
 * so it just waits. */
#define ARRIVES(n) \
    :: d_step { \
        IS_FLYING(n) && (n) == PRESENCE -> \
        flying[me] = flying[me] - BIT(n); \
        if \
        :: me == epoch -> assert(!IS_SHOWN_AGAIN); is_known = true \
        :: else /* there is a newer owner, whose word is the last */ \
        fi \
    } \
    :: d_step { \
        IS_FLYING(n) && (n) != PRESENCE && MAY_PROPOSE(n) && !IS_GAP(n) -> \
        flying[me] = flying[me] - BIT(n); \
        if \
        :: IS_OWNERS_WORD && IS_NEW(n) -> \
            assert(wording[n] == 0); /* else it is there twice */ \
            wording[n] = me; \
            durable = n; \
            safe = SAFE_WITH(n) \
        :: else \
        fi \
    } \
    :: d_step { IS_FLYING(n) && !lives[me] -> flying[me] = flying[me] - BIT(n) }

active proctype client()
{
    d_step { connect() };
end:
    do
    :: d_step {
        at > 0 && count < STANZAS ->
        count++;
        flying[at] = flying[at] | BIT(count);
#ifdef NEW_WORDS
        said[count] = at
#endif
    }
    :: d_step {
        at > 0 && lives[at] && CAN_ACK ->
        acked++;
#ifdef NEW_WORDS
        assert(acked == PRESENCE || wording[acked] == said[acked])
#endif
    }
    :: d_step { CAN_LEAVE -> leave() }
    :: d_step { CAN_ASK -> claim = epoch }
    :: d_step {
        claim > 0 ->
        if
        :: IS_CLAIM_GOOD(claim) ->
            next_epoch();
            connect();
            safe = (CLAIMED_SAFE > safe -> CLAIMED_SAFE : safe);
#if defined(INITIAL) && !defined(UNRAISED_COUNT)
            is_refused = is_refused || (durable > safe && !HAS_INITIAL_PRESENCE);
            safe = (durable > safe -> durable : safe);
#endif
#ifdef NEW_WORDS
            assert(safe >= durable); /* else a new stanza takes the number of a stored one */
#endif
            assert(safe >= acked); /* else the server takes back what it said */
            acked = safe;
            count = safe
        :: else -> claim = epoch
        fi
    }
    :: d_step {
        late_claim > 0 ->
        if
        :: IS_CLAIM_GOOD(late_claim) -> next_epoch()
        :: else
        fi;
        late_claim = 0
    }
    :: d_step { late_claim > 0 -> late_claim = 0 }
    od
}

active [OWNERS] proctype owner()
{
end:
    do
    :: d_step { CAN_DIE -> troubles--; lives[me] = false }
    :: d_step { lives[me] && me < epoch -> lives[me] = false }
    ARRIVES(1)
    ARRIVES(2)
    ARRIVES(3)
    /* Progress: what has taken place since the last message. */
    :: d_step { lives[me] && me == epoch && safe < count && IS_DONE(safe + 1) -> safe++ }
    /* The same without the log, if only presence follows the count there. */
    :: d_step {
        lives[me] && at == me && count >= PRESENCE && safe + 1 == PRESENCE && is_known &&
        durable <= safe && mirrored < PRESENCE ->
        mirrored = PRESENCE
    }
    od
}

/* When nothing can happen any more, everything has taken place and the client knows. */
active proctype judge()
{
    timeout ->
    assert(acked == STANZAS && (is_refused || HAS_HAPPENED(1)) && HAS_HAPPENED(2) && HAS_HAPPENED(3));
#ifdef NO_END
    assert(false)
#endif
}
