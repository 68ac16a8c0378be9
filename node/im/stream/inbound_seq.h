/* SPDX-License-Identifier: Apache-2.0 */
/* Inbound sequencing (XEP-0198): counts a client's stanzas and orders the durable ones for the
 * log. Pure: no store, no clock.
 *
 * Every stanza gets a number n. A durable stanza names its durable predecessor (`prev`), so the
 * applier accepts them in order or not at all. If one fails (refused before the log, unknown
 * outcome, or a gap), proposing pauses until all in flight are answered. Those not applied are
 * then proposed again, in order, after the last applied one.
 *
 * `safe` is the highest count up to which all stanzas have taken effect, and the only count
 * that may be reported to a client as h. A durable stanza carries the safe count that holds
 * once it is applied: everything up to that count is finished or precedes it in the log.
 *
 * A durable stanza waits until that count is its own n. A client that resumes then never reuses
 * a number that the log has, whether it resends or not. Only presence is an exception: the
 * initial one is not awaited, and a later one only until it is overdue. The count then ends
 * just before that presence, and takeover_check.h makes up for it.
 *
 * n = generation << 32 | count. Enabling acknowledgements starts a new generation at count 0,
 * as XEP-0198 requires, while n keeps increasing. h is the low half. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum {
    INBOUND_SEQ_UNCOMMITTED_MAX = 256, /* at this limit the session stops reading */
    INBOUND_SEQ_TRIES_MAX = 8,         /* proposals per stanza before giving up */
};

enum inbound_seq_state {
    INBOUND_SEQ_OPEN,      /* counted and in progress */
    INBOUND_SEQ_DEFERRED,  /* will be durable; later durable stanzas wait for it */
    INBOUND_SEQ_WAITING,   /* durable, to be proposed */
    INBOUND_SEQ_FLIGHT,    /* proposed, not answered */
    INBOUND_SEQ_RETRY,     /* answered but not applied; to be proposed again */
    INBOUND_SEQ_REFUSED,   /* the client has not confirmed the error yet */
    INBOUND_SEQ_EFFECTIVE, /* has taken effect, or was refused with an error */
};

enum inbound_seq_verdict {
    INBOUND_SEQ_APPLIED, /* applied now or earlier; includes refusal by a rule */
    INBOUND_SEQ_AGAIN,   /* not applied because of a gap, or outcome unknown */
    INBOUND_SEQ_LATER,   /* never entered the log; retry without counting a try */
    INBOUND_SEQ_NEVER,   /* never entered the log; the client got an error */
};

struct inbound_seq_entry {
    uint64_t n;
    enum inbound_seq_state state;
    unsigned tries;
    bool needs_confirmation; /* a refusal leads to REFUSED, not to EFFECTIVE */
    bool is_withdrawn;       /* OPEN, but durable */
    bool is_set_aside;
    bool is_presence; /* a node that resumes the session needs it */
    void *op;         /* durable stanzas only; owned by the caller */
};

struct inbound_seq {
    struct inbound_seq_entry *entries; /* ordered by n; the first is not effective */
    size_t first, count, capacity;
    uint64_t last_n;
    uint64_t safe;
    uint64_t proposed_n;  /* n of the last proposal: the next prev */
    uint64_t initial_n;   /* of the initial presence, or 0 */
    uint64_t overdue_n;   /* transient stanzas before this one are no longer awaited */
    uint64_t trailing_n;  /* of the last proposal whose safe count was below its n */
    size_t open_count;    /* entries that are not effective */
    size_t refused_count; /* the REFUSED ones among them */
    size_t aside_count;   /* those that are set aside */
    size_t flight_count;
    bool is_repairing;
};

/* The fields that a proposal carries besides session and epoch. */
struct inbound_seq_origin {
    uint64_t n, prev, safe;
    bool must_wait; /* for an earlier stanza */
};

/* Frees the state; a zeroed struct is valid. The caller owns the operations of waiting
 * entries. */
void inbound_seq_done(struct inbound_seq *in);

/* Continues from another node's state. The client resends the stanzas after `safe`; its durable
 * stanzas up to durable_n are already in the log. */
void inbound_seq_restore(struct inbound_seq *in, uint64_t safe, uint64_t durable_n);

/* Counts a stanza as OPEN and returns its n. */
uint64_t inbound_seq_count(struct inbound_seq *in);
/* Starts the next generation at count 0. */
void inbound_seq_enable(struct inbound_seq *in);

/* OPEN to EFFECTIVE. No effect if n is already effective. */
void inbound_seq_finish(struct inbound_seq *in, uint64_t n);
/* Stanza n is a broadcast presence. */
void inbound_seq_note_presence(struct inbound_seq *in, uint64_t n);
/* OPEN to DEFERRED. */
void inbound_seq_defer(struct inbound_seq *in, uint64_t n);
/* OPEN or DEFERRED to WAITING. */
void inbound_seq_wait(struct inbound_seq *in, uint64_t n, void *op);
/* Makes OPEN and DEFERRED entries EFFECTIVE, because nothing is left to finish them. Skips
 * entries for which is_kept(n, arg) is true. */
void inbound_seq_abandon(struct inbound_seq *in, bool (*is_kept)(uint64_t n, void *arg),
                         void *arg);

/* The next operation to propose and its origin, or NULL. It stays WAITING until
 * inbound_seq_proposed() or inbound_seq_refused(). An operation that has used
 * INBOUND_SEQ_TRIES_MAX tries is still returned: see inbound_seq_is_stuck(). */
void *inbound_seq_next(struct inbound_seq *in, struct inbound_seq_origin *ret_origin);
bool inbound_seq_is_stuck(const struct inbound_seq *in);
void inbound_seq_proposed(struct inbound_seq *in, uint64_t n);
/* The client gets an error: WAITING, or OPEN after a withdrawal, to REFUSED or EFFECTIVE. */
void inbound_seq_refused(struct inbound_seq *in, uint64_t n);
/* Takes a durable stanza off the log's path: it is OPEN again, and its answer is not awaited.
 */
void inbound_seq_withdraw(struct inbound_seq *in, uint64_t n);
/* An error that is not in the log is lost when the session moves to another node, so the safe
 * count must not cover the refused stanza until the client has the error. Call the first before
 * the refusal. The second makes the REFUSED entries up to n effective. */
void inbound_seq_need_confirmation(struct inbound_seq *in, uint64_t n);
void inbound_seq_confirm_refusals(struct inbound_seq *in, uint64_t n);
static inline bool inbound_seq_awaits_confirmation(const struct inbound_seq *in)
{
    return in->refused_count > 0;
}
/* Whether a stanza before n is REFUSED. */
bool inbound_seq_follows_refusal(struct inbound_seq *in, uint64_t n);
/* A durable stanza waits for a quorum (set_aside.h). It no longer counts against
 * INBOUND_SEQ_UNCOMMITTED_MAX. */
void inbound_seq_set_aside(struct inbound_seq *in, uint64_t n);
/* The highest count, from `after` on, up to which every stanza is effective or set aside. */
uint64_t inbound_seq_safe_past(struct inbound_seq *in, uint64_t after);
/* Records the answer for an entry in FLIGHT. */
void inbound_seq_answered(struct inbound_seq *in, uint64_t n, enum inbound_seq_verdict verdict);

/* A repair is due once nothing is in flight. The caller reads the session's row and passes the
 * n of its last durable stanza; entries that were not applied return to WAITING. */
bool inbound_seq_wants_repair(const struct inbound_seq *in);
void inbound_seq_repair(struct inbound_seq *in, uint64_t durable_n);

/* Whether all counted stanzas are effective. */
static inline bool inbound_seq_is_quiet(const struct inbound_seq *in)
{
    return in->open_count == 0;
}
/* REFUSED entries do not count: the session must read on to get their confirmation, and the
 * outbound queue's limits bound them. */
static inline bool inbound_seq_is_full(const struct inbound_seq *in)
{
    return in->open_count - in->refused_count - in->aside_count >= INBOUND_SEQ_UNCOMMITTED_MAX;
}
static inline bool inbound_seq_is_half_full(const struct inbound_seq *in)
{
    return in->open_count - in->refused_count - in->aside_count >
           INBOUND_SEQ_UNCOMMITTED_MAX / 2;
}
/* The h for a safe count. The client counts within the current generation. */
static inline uint64_t inbound_seq_safe_h(const struct inbound_seq *in, uint64_t safe)
{
    return safe >> 32 == in->last_n >> 32 ? safe & UINT32_MAX : 0;
}
/* The n at which the client enables acknowledgements. */
static constexpr uint64_t INBOUND_SEQ_ENABLED_N = UINT64_C(1) << 32;
/* The client's count for an n. */
static inline uint64_t inbound_seq_h(uint64_t n)
{
    return n & UINT32_MAX;
}
/* The h for a stored safe count, for a client with acknowledgements enabled. */
static inline uint64_t inbound_seq_stored_h(uint64_t safe)
{
    return safe >> 32 ? inbound_seq_h(safe) : 0;
}
