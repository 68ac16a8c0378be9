/* SPDX-License-Identifier: Apache-2.0 */
/* A user with two devices on different nodes. The phone's session is not resumed: it expires, or
 * a node without a quorum refuses the resumption and the phone binds a new session there. Every
 * message reaches a device. A message that the phone's h counts is not delivered again, unless
 * the refusing node had applied the message without its send mark. */

#define MESSAGES 3
#define FOR_LAPTOP 3 /* to the laptop's full JID; the others are to that of the phone's session */
#define EACH(m) for (m : 1 .. MESSAGES)

/* The applier */
byte stored;             /* messages in the log */
bool inbox[MESSAGES + 1];
byte mark[MESSAGES + 1]; /* sequence numbers in the phone's session; 0: none */
byte epoch = 1;
bool is_ended;

/* The owner of the phone's session */
byte numbered;
bool has_sent_presence;

/* What the refusing node had applied when it lost the quorum */
byte seen_stored, seen_epoch = 1;
byte seen_mark[MESSAGES + 1];
bool seen_inbox[MESSAGES + 1];

/* The devices */
mtype = { CONNECTED, AWAY, PROVISIONAL, BOUND };
mtype phone = CONNECTED;
byte h;
bool counted[MESSAGES + 1]; /* by h */
bool at_phone[MESSAGES + 1], at_laptop[MESSAGES + 1];
bool is_offered, is_flushed, has_followed;
byte m;

#define IS_HELD(m) (seen_mark[m] > 0 && seen_mark[m] <= h)

inline take_marks() {
    EACH(m) {
        inbox[m] = inbox[m] && !(mark[m] > 0 && mark[m] <= h);
        mark[m] = 0
    }
}

active proctype cluster()
{
end:
    do
    :: d_step { stored < MESSAGES && !is_ended -> stored++; inbox[stored] = true }
    :: d_step { inbox[FOR_LAPTOP] -> at_laptop[FOR_LAPTOP] = true; inbox[FOR_LAPTOP] = false }

    /* The first session of the phone. A resumption renumbers what it has not received. */
    :: d_step { phone == CONNECTED && inbox[1] && !mark[1] -> numbered++; mark[1] = numbered }
    :: d_step {
        phone == CONNECTED && inbox[2] && !mark[2] && (mark[1] || !inbox[1]) ->
        numbered++;
        mark[2] = numbered
    }
    :: d_step { phone == CONNECTED && !has_sent_presence -> numbered++; has_sent_presence = true }
    :: d_step {
        phone == CONNECTED && h < numbered ->
        h++;
        EACH(m) { counted[m] = counted[m] || mark[m] == h };
        m = 0
    }
    :: d_step { phone == CONNECTED && epoch == 1 -> take_marks(); m = 0; epoch++; numbered = h }
    :: d_step {
        phone == CONNECTED && seen_stored == 0 && stored > 0 ->
        EACH(m) { seen_mark[m] = mark[m]; seen_inbox[m] = inbox[m] };
        m = 0;
        seen_stored = stored;
        seen_epoch = epoch
    }

    /* The phone never returns, and its session expires. */
    :: d_step { phone == CONNECTED -> phone = AWAY; is_ended = true }

    /* The bind after a refusal. The new session gets the inbox as that node knows it. */
    :: d_step {
        phone == CONNECTED ->
        phone = PROVISIONAL;
        EACH(m) {
#ifdef CONFIRMED_IN_MEMORY
            inbox[m] = inbox[m] && !IS_HELD(m);
#endif
#ifdef NOT_HELD
            at_phone[m] = seen_inbox[m];
#else
            at_phone[m] = seen_inbox[m] && !IS_HELD(m);
#endif
            assert(!(at_phone[m] && counted[m] && seen_mark[m] && seen_epoch == epoch))
        };
        m = 0
    }
#ifdef EAGER_FEED
    :: d_step {
        phone == PROVISIONAL && !has_followed ->
        EACH(m) { assert(!(m > seen_stored && inbox[m] && counted[m])) };
        has_followed = true
    }
#endif
    /* SessionEnd with h. One with an old epoch is refused, and is proposed again. */
    :: d_step {
        phone == PROVISIONAL && !is_ended ->
        if
        :: seen_epoch == epoch -> take_marks(); is_ended = true
        :: else -> seen_epoch = epoch
        fi;
        m = 0
    }
#ifdef CLAIM_FIRST
    :: d_step { phone == PROVISIONAL -> phone = BOUND }
#else
    :: d_step { phone == PROVISIONAL && is_ended -> phone = BOUND }
#endif
    :: d_step {
        phone == BOUND && !is_flushed ->
        EACH(m) { assert(!(inbox[m] && counted[m])); at_phone[m] = at_phone[m] || inbox[m] };
        is_flushed = true
    }

    /* The laptop's node reads the end from the change feed. */
#ifndef LOCAL_OFFER
    :: d_step {
        is_ended && !is_offered ->
        EACH(m) { at_laptop[m] = at_laptop[m] || (inbox[m] && m != FOR_LAPTOP) };
        is_offered = true
    }
#endif
    :: d_step { inbox[1] && (at_laptop[1] || (phone == BOUND && at_phone[1])) -> inbox[1] = false }
    :: d_step { inbox[2] && (at_laptop[2] || (phone == BOUND && at_phone[2])) -> inbox[2] = false }
    od
}

active proctype judge()
{
    timeout ->
    EACH(m) { assert(m > stored || counted[m] || at_phone[m] || at_laptop[m]) };
#ifdef NO_END
    assert(false)
#endif
}
