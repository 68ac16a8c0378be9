/* SPDX-License-Identifier: Apache-2.0 */
/* The spool and its early copies. A sender and a receiver are on a node without a quorum. The
 * node syncs the message to its spool, sends the receiver an early copy, and commits the message
 * when the quorum returns. The receiver's user has a second device, which gets no early copy.
 *
 * The node may crash once, and then loses what it has not synced. In a pair it restarts. In a
 * larger cluster it may be lost with its disk. There the other nodes have a quorum, so either
 * client may resume on them at any time. */

mtype = { isolated, elsewhere };   /* the node that serves a client */
mtype = { absent, written, synced }; /* the message in the spool */
mtype = { unsent, in_flight, received }; /* the early copy */

bool is_pair;
bool is_begun;
bool is_cut = true;
bool has_crashed, is_down, is_lost;

mtype sender = isolated, receiver = isolated;
bool is_sent, is_acked;

mtype spool = absent;
mtype early = unsent;
bool is_confirmed; /* the spool has the receiver's confirmation */
byte proposals;    /* by the spool, which repeats one whose outcome it does not know */

/* The log */
byte stored;       /* rows of the message */
bool has_sequence; /* it has committed the spool's sequence number */
bool is_resent;    /* the sender's second attempt has stored the message */
bool is_delivered; /* the row has no inbox row */
bool is_named;     /* the row names the receiver's session */
bool was_proposed; /* a proposal from before the outage has stored the message */

byte copies, other_copies; /* that the two devices got */
bool is_caught_up, is_other_caught_up;

#define IS_CONNECTED     (!is_cut && !is_down)
#define QUORUM_ELSEWHERE (!is_pair || IS_CONNECTED)
#define MAY_LEAVE        (has_crashed || (is_cut && !is_pair))

/* ---- Rules that a mutant breaks -------------------------------------------------------- */

#if defined(ACKED_UNSYNCED)
#define MAY_ACK (has_sequence || (is_pair && spool != absent))
#elif defined(ACKED_COPY)
#define MAY_ACK (has_sequence || spool == synced)
#else
#define MAY_ACK (has_sequence || (is_pair && spool == synced))
#endif

#ifdef NO_SEQUENCE
#define IS_NEXT true
#else
#define IS_NEXT (!has_sequence)
#endif

#ifdef NO_ORIGINAL
#define HAS_ORIGINAL was_proposed
#else
#define HAS_ORIGINAL (is_resent || was_proposed)
#endif

#ifdef FORGOTTEN_SPOOL
#define IS_DUPLICATE false
#else
#define IS_DUPLICATE (stored > 0)
#endif

#ifdef UNNAMED_COPY
#define NAMES_SESSION false
#else
#define NAMES_SESSION is_confirmed
#endif

#ifdef HIDDEN_MESSAGE
#define IS_IN_FEED (!is_delivered)
#else
#define IS_IN_FEED true
#endif

/* ---- What happens ---------------------------------------------------------------------- */

active proctype clients()
{
    if
    :: d_step { is_pair = true; is_begun = true }
    :: is_begun = true
    fi;
end:
    do
    :: d_step {
        sender == isolated && is_cut && !has_crashed && !is_sent ->
        is_sent = true;
        spool = written
    }
    /* With a quorum, the sender sends what was not acknowledged. */
    :: d_step {
        !is_acked && QUORUM_ELSEWHERE &&
        (sender == elsewhere || (!is_cut && !has_crashed && !is_sent)) ->
        is_resent = !IS_DUPLICATE;
        stored = stored + is_resent;
        is_acked = true
    }
    :: d_step { early == in_flight -> early = received; copies++ }
    :: d_step {
        early == received && receiver == isolated && !has_crashed && !has_sequence &&
        !is_confirmed -> is_confirmed = true
    }

    :: d_step { sender == isolated && MAY_LEAVE -> sender = elsewhere }
    :: d_step {
        receiver == isolated && MAY_LEAVE ->
        receiver = elsewhere;
        early = (early == in_flight -> unsent : early)
    }
    od
}

active proctype node()
{
    is_begun;
end:
    do
    :: d_step { is_cut -> is_cut = false }
    :: d_step {
        is_cut && !has_crashed ->
        has_crashed = true;
        is_down = true;
        spool = (spool == written -> absent : spool)
    }
    :: d_step { is_down && !is_lost -> is_down = false }
    :: d_step { is_down && !is_lost && !is_pair -> is_lost = true }

    :: d_step { spool == written -> spool = synced }
    :: d_step { sender == isolated && !has_crashed && !is_acked && MAY_ACK -> is_acked = true }
    :: d_step {
        is_cut && !has_crashed && spool == synced && receiver == isolated && early == unsent ->
        early = in_flight
    }
#ifdef PUT_IN_FLIGHT
    /* The message was also proposed before the outage, and is committed without this node. */
    :: d_step { is_cut && is_sent && stored == 0 -> was_proposed = true; stored++ }
#endif
    :: d_step {
        IS_CONNECTED && spool == synced && proposals < 2 ->
        proposals++;
        if
        :: IS_NEXT && !HAS_ORIGINAL ->
           stored++;
           is_delivered = is_confirmed;
           is_named = NAMES_SESSION
        :: else
        fi;
        has_sequence = true
    }
    od
}

/* The change feed of the node that serves each device. */
active proctype feed()
{
    is_begun;
end:
    do
    /* The isolated node remembers the copy that it has sent. */
    :: d_step {
        stored > 0 && !is_caught_up && receiver == isolated && !is_cut && !has_crashed ->
        is_caught_up = true;
        copies = (early == unsent -> copies + 1 : copies)
    }
    :: d_step {
        stored > 0 && !is_caught_up && receiver == elsewhere && QUORUM_ELSEWHERE ->
        is_caught_up = true;
        copies = (is_named -> copies : copies + 1)
    }
    :: d_step {
        stored > 0 && !is_other_caught_up && QUORUM_ELSEWHERE ->
        is_other_caught_up = true;
        other_copies = IS_IN_FEED
    }
    od
}

/* A receiver that has changed nodes can get the message twice, unless the spool stored it with
 * the receiver's confirmation. */
active proctype judge()
{
    timeout -> assert(is_acked && stored == 1);
    assert(copies > 0 && other_copies == 1);
    assert(copies == 1 ||
           (receiver == elsewhere && (!is_confirmed || is_resent || !has_sequence)));
#ifdef NO_END
    assert(false)
#endif
}
