/* SPDX-License-Identifier: Apache-2.0 */
/* The receiver's half: what is in the log reaches the client once and in order, whatever happens
 * to the nodes it is connected to. How it gets into the log is the matter of sender.pml. */
#include "session.pml"

#ifndef MESSAGES
#define MESSAGES 2
#endif
#ifndef OTHERS
#define OTHERS 1 /* stanzas to the client that no mark tells of, such as presence */
#endif
#ifndef RESERVATIONS
#define RESERVATIONS 0 /* numbers reserved for messages that are not in the log; up to 2 */
#endif

/* The applier */
byte messages;       /* in the log */
byte mark[MESSAGES]; /* which stanza of the client's each was; 0: not known */
byte cancelled;      /* a bit for each stanza number whose reservation was cancelled */
byte position;       /* messages up to here have arrived */

/* Owners */
mtype = { on_its_way, applied };
byte sent[OWNERS + 1];   /* stanzas, as the client counts them */
byte next[OWNERS + 1];   /* messages that it is done with */
mtype asked[OWNERS + 1]; /* the mark of the next message, as stanza sent + 1 */
byte reserved[OWNERS + 1];    /* the reservation that holds stanza sent + 1, from 1 on */
mtype cancelling[OWNERS + 1]; /* its cancellation */

/* Senders: what an owner has answered, until the message is in the log. */
byte reservations;
byte reserved_epoch[RESERVATIONS + 1], reserved_stanza[RESERVATIONS + 1];
byte reserved_for[RESERVATIONS + 1]; /* then that message, from 1 on */

#ifdef MIRRORED
/* The session's record, as all other nodes have it. It may hold the marks of room messages. */
byte mirror_epoch, mirror_position, mirror_mark[MESSAGES];
byte claim_h[OWNERS + 1]; /* in the log: the client's h when it left each epoch */
byte began[OWNERS + 1];   /* the position from which an owner continued */
#endif

/* The client */
chan wire = [MESSAGES + OTHERS] of { byte }; /* to it: a message's number from 1 on, 0: another */
byte h;                                      /* stanzas it has */
byte seen;                                   /* messages it has */
byte late_h;                                 /* that late_claim tells */
#ifdef DELAYED_REQUEST
byte last_h;                                 /* in the log: that of the newest claim */
#endif
byte others = OTHERS;                        /* still to be sent to it */

hidden byte i, stanza, last_mark, is_free;

/* ---- Rules that a mutant breaks -------------------------------------------------------- */

#ifdef UNFENCED_MARK
#define IS_MARK_GOOD true
#else
#define IS_MARK_GOOD (me == epoch)
#endif

#ifdef LOOSE_NUMBER
#define IS_NUMBER_FREE true
#else
#define IS_NUMBER_FREE (asked[me] == 0 && reserved[me] == 0)
#endif

#ifdef UNFENCED_RESERVATION
#define IS_RESERVATION_GOOD(r) true
#else
#define IS_RESERVATION_GOOD(r) (reserved_epoch[r] == epoch)
#endif

#ifdef LATE_RESERVATION
#define IS_CANCELLED(number) false
#else
#define IS_CANCELLED(number) (cancelled & (1 << (number)))
#endif

#ifdef ANY_MARK
#define HAS_ARRIVED(message, client_h) (mark[message] > 0)
#else
#define HAS_ARRIVED(message, client_h) (mark[message] > 0 && mark[message] <= client_h)
#endif

#ifdef OLD_NUMBER
#define FIRST_NUMBER(client_h) last_mark
#else
#define FIRST_NUMBER(client_h) client_h
#endif

#ifdef EARLY_SERVICE
#define FIRST_MESSAGE 0 /* of a state that has none of it yet */
#else
#define FIRST_MESSAGE position
#endif

#ifdef MIRROR_NEW_H
#define MIRROR_H h
#else
#define MIRROR_H claim_h[mirror_epoch]
#endif

#ifdef FORMER_MIRROR
#define IS_MIRROR_TAKEN true
#else
#define IS_MIRROR_TAKEN (me >= mirror_epoch)
#endif

/* ---- What happens ---------------------------------------------------------------------- */

/* Into the void when the client has left. */
inline write(content) {
    sent[me]++;
    if
    :: at == me -> wire ! content
    :: at != me
    fi
}

inline write_message() {
    next[me]++;
    write(next[me])
}

/* The owner is gone, but for a mark that is on its way. */
inline forget() {
    reserved[me] = 0;
    if
    :: asked[me] == on_its_way || cancelling[me] == on_its_way
    :: else ->
        cancelling[me] = 0;
        asked[me] = 0;
        sent[me] = 0;
        next[me] = 0
    fi
}

/* A message enters the log with the mark of a reservation. */
inline put_reserved(r) {
    is_free = IS_RESERVATION_GOOD(r) && !IS_CANCELLED(reserved_stanza[r]);
    for (i : 0 .. MESSAGES - 1) {
        is_free = is_free && mark[i] != reserved_stanza[r]
    };
    mark[messages] = (is_free -> reserved_stanza[r] : 0);
    messages++;
    reserved_for[r] = messages;
    reserved_epoch[r] = 0;
    reserved_stanza[r] = 0
}

inline take_cancellation(number) {
    cancelled = cancelled | (1 << (number));
#ifndef KEPT_RESERVATION
    for (i : 0 .. MESSAGES - 1) {
        mark[i] = (mark[i] == (number) -> 0 : mark[i])
    };
#endif
    skip
}

/* The client's h tells which marks have arrived. The others are void: those messages go again,
 * with new numbers. */
inline take_claim(client_h) {
#ifdef MIRRORED
    claim_h[epoch] = client_h;
#endif
#ifdef DELAYED_REQUEST
    last_h = client_h;
#endif
    last_mark = 0;
    cancelled = 0;
    i = 0;
    do
    :: i < MESSAGES ->
        if
        :: HAS_ARRIVED(i, client_h) -> position = i + 1
        :: else
        fi;
        if
        :: mark[i] > 0 -> last_mark = mark[i]
        :: else
        fi;
        mark[i] = 0;
        i++
    :: else -> break
    od;
    next_epoch()
}

#ifdef MIRRORED
/* The other nodes acknowledge a former owner's record too, but ignore it. */
inline mirror_next_mark() {
    if
    :: IS_MIRROR_TAKEN && me != mirror_epoch ->
        for (i : 0 .. MESSAGES - 1) {
            mirror_mark[i] = 0
        };
        mirror_epoch = me;
#ifdef MIRROR_WITHOUT_POSITION
        mirror_position = 0
#else
        mirror_position = began[me]
#endif
    :: else
    fi;
    mirror_mark[next[me]] = (IS_MIRROR_TAKEN -> sent[me] + 1 : mirror_mark[next[me]])
}

inline take_mirror() {
    next[epoch] = (mirror_position > next[epoch] -> mirror_position : next[epoch]);
    for (i : 0 .. MESSAGES - 1) {
        if
        :: mirror_mark[i] > 0 && mirror_mark[i] <= MIRROR_H && i >= next[epoch] ->
            next[epoch] = i + 1
        :: else
        fi
    };
    began[epoch] = next[epoch]
}
#endif

active proctype client()
{
    d_step { connect() };
end:
    do
    :: d_step {
        wire ? stanza -> h++;
        if
        :: stanza > 0 ->
#ifndef DELAYED_REQUEST
            assert(stanza > seen);      /* else it came twice */
#endif
            assert(stanza <= seen + 1); /* else one is lost, or comes too late */
            seen = (stanza > seen -> stanza : seen)
        :: else
        fi
    }
    :: d_step {
        CAN_LEAVE ->
        if
        :: claim > 0 -> late_h = h
        :: else
        fi;
        do
        :: nempty(wire) -> wire ? stanza
        :: empty(wire) -> break
        od;
        leave()
    }
    :: d_step { CAN_ASK -> claim = epoch }
    :: d_step {
        claim > 0 ->
        if
        :: IS_CLAIM_GOOD(claim) ->
            take_claim(h);
            connect();
            sent[epoch] = FIRST_NUMBER(h);
            next[epoch] = FIRST_MESSAGE;
#ifdef MIRRORED
            take_mirror();
#endif
            skip
        :: else -> claim = epoch
        fi
    }
    :: d_step {
        late_claim > 0 ->
        if
        :: IS_CLAIM_GOOD(late_claim) ->
            take_claim(late_h);
#ifdef UNANSWERED_OWNER
            /* Its owner numbers stanzas, although no client has answered. */
            lives[epoch] = true;
            sent[epoch] = late_h;
            next[epoch] = position;
#endif
            skip
        :: else
        fi;
        late_claim = 0;
        late_h = 0
    }
    :: d_step { late_claim > 0 -> late_claim = 0; late_h = 0 }
#ifdef DELAYED_REQUEST
    /* The request reaches its node only after a newer claim with the same h. */
    :: d_step { late_claim > 0 && late_claim < epoch && late_h == last_h -> late_claim = epoch }
#endif
#ifdef LATE_EPOCH
    /* Its node was refused, and looks what to expect now. */
    :: d_step { late_claim > 0 && late_claim < epoch -> late_claim = epoch }
#endif
    od
}

active [OWNERS] proctype owner()
{
end:
    do
    :: d_step { CAN_DIE -> troubles--; lives[me] = false; forget() }
    /* It has learnt of a newer claim. */
    :: d_step { lives[me] && me < epoch -> lives[me] = false; forget() }

    /* A message waits: its number is reserved, and a mark of it proposed. */
    :: d_step {
        lives[me] && asked[me] == 0 && reserved[me] == 0 && next[me] < messages ->
#if defined(NO_MARK)
        write_message()
#elif defined(EAGER_BYTES)
        asked[me] = on_its_way;
        write_message()
#else
        asked[me] = on_its_way
#endif
    }
    :: d_step {
        asked[me] == on_its_way ->
        if
        :: IS_MARK_GOOD ->
#ifdef EAGER_BYTES
            mark[next[me] - 1] = sent[me];
            asked[me] = 0
#else
            mark[next[me]] = sent[me] + 1;
            asked[me] = applied
#endif
        :: else -> asked[me] = 0
        fi;
        if
        :: lives[me]
        :: else -> asked[me] = 0; forget()
        fi
    }
    :: d_step { asked[me] == on_its_way && !lives[me] -> asked[me] = 0; forget() }
#ifdef MIRRORED
    /* Or the mark goes to all other nodes. */
    :: d_step {
        lives[me] && asked[me] == 0 && reserved[me] == 0 && next[me] < messages ->
        mirror_next_mark();
        asked[me] = applied
    }
#endif
    /* The mark is in the log: now the bytes may go. */
    :: d_step { asked[me] == applied -> asked[me] = 0; write_message() }

    /* A sender asks for the next number. The owner may lag behind the log. */
    :: d_step {
        lives[me] && asked[me] == 0 && reserved[me] == 0 && reservations < RESERVATIONS ->
        reservations++;
        reserved[me] = reservations;
        reserved_epoch[reservations] = me;
        reserved_stanza[reservations] = sent[me] + 1
    }
    /* That message is the next one. If its mark is in the log with it, the bytes may go. */
    :: d_step {
        reserved[me] > 0 && cancelling[me] == 0 && reserved_for[reserved[me]] == next[me] + 1 ->
        reserved[me] = 0;
        if
        :: mark[next[me]] == sent[me] + 1 -> write_message()
        :: else
        fi
    }
    /* The sender reports that the message never entered the log. */
    :: d_step {
        reserved[me] > 0 && cancelling[me] == 0 && reserved_epoch[reserved[me]] > 0 ->
        reserved_epoch[reserved[me]] = 0;
        reserved_stanza[reserved[me]] = 0;
        reserved[me] = 0
    }
    /* Another stanza needs the number. */
    :: d_step {
        reserved[me] > 0 && cancelling[me] == 0 ->
#ifdef DROPPED_RESERVATION
        reserved[me] = 0
#else
        cancelling[me] = on_its_way
#endif
    }
    :: d_step {
        cancelling[me] == on_its_way ->
        if
        :: me == epoch -> take_cancellation(sent[me] + 1); cancelling[me] = applied
        :: else -> lives[me] = false
        fi;
        if
        :: lives[me]
        :: else -> cancelling[me] = 0; forget()
        fi
    }
    :: d_step { cancelling[me] == on_its_way && !lives[me] -> cancelling[me] = 0; forget() }
    :: d_step { cancelling[me] == applied -> cancelling[me] = 0; reserved[me] = 0 }

    :: d_step { others > 0 && lives[me] && at == me && IS_NUMBER_FREE -> others--; write(0) }
#ifdef PUSHED_FEED
    /* A snapshot brings the messages, but no event for each. */
    :: d_step { lives[me] && next[me] < messages -> next[me] = messages }
#endif
    od
}

active proctype senders()
{
end:
    do
    :: d_step { messages < MESSAGES -> messages++ }
#if RESERVATIONS > 0
    :: d_step { messages < MESSAGES && reserved_epoch[1] > 0 -> put_reserved(1) }
#endif
#if RESERVATIONS > 1
    :: d_step { messages < MESSAGES && reserved_epoch[2] > 0 -> put_reserved(2) }
#endif
    od
}

/* When nothing can happen any more, everything has arrived. */
active proctype judge()
{
    timeout -> assert(seen == MESSAGES);
#ifdef NO_END
    assert(false)
#endif
}
