/* SPDX-License-Identifier: Apache-2.0 */
/* The identity of a pair's log. Node A leads, and is the only voter after a handover. Its machine
 * is copied once, with or without its memory, and later set back to that copy.
 *
 * Raft is assumed correct: each entry is committed when it is written. A log that gets an entry
 * must have all earlier ones, and no committed entry may be deleted from its last disk. */

#define A 0
#define B 1
#define COPY 2
#define ENTRIES 5
#define BIT(n) (1 << (n))

typedef Log {
    byte count;
    byte value[ENTRIES + 1]; /* differs for each write; the digest stands for it */
    byte generation[ENTRIES + 1];
    byte values; /* as a set */
    /* Of A and its copy. */
    byte term, current;
    bool is_alone, is_held, is_compared;
}
Log log[3];

byte written, drawn, starts;
bool has_copy, has_memory, is_reverted, has_taken_over, has_diverged, is_behind, is_over;

/* ---- Rules that a mutant breaks -------------------------------------------------------- */

#ifdef SAME_TERM
#define NEW_GENERATION log[A].term
#else
#define NEW_GENERATION drawn
#endif

#ifdef NO_WAIT
#define WAITS false
#else
#define WAITS log[A].is_alone
#endif

#ifdef NO_DIGEST
#define SAME_DIGEST(i) true
#else
#define SAME_DIGEST(i) (log[A].value[i] == log[B].value[i])
#endif

#ifdef OLD_VERDICT
#define KEEPS_VERDICT log[A].is_compared
#else
#define KEEPS_VERDICT false /* its stamp is outdated */
#endif

#ifdef DELETED_ONLY_VOTER
#define KEEPS_FILES false
#else
#define KEEPS_FILES log[A].is_alone
#endif

/* Not a rule: the log no longer has the entry for a digest when the partner returns. */
#ifdef COMPACTED
#define IS_COMPACTED true
#else
#define IS_COMPACTED (!has_memory) /* a cold copy needs no digest */
#endif

/* ---- What happens ---------------------------------------------------------------------- */

#define SHORTER (log[A].count < log[B].count -> log[A].count : log[B].count)
#define SAME_GENERATION(i) (log[A].generation[i] == log[B].generation[i])
#define IS_LINKED (log[A].is_compared && !log[A].is_held && !has_taken_over)
#define IS_CURRENT (IS_LINKED && log[A].count == log[B].count)

inline append(to, with_value, with_generation) {
    log[to].count++;
    log[to].value[log[to].count] = with_value;
    log[to].generation[log[to].count] = with_generation;
    log[to].values = log[to].values | BIT(with_value)
}

inline replicate() {
    assert((log[B].values & ~log[A].values) == 0);
    i = log[B].count + 1;
    v = log[A].value[i];
    g = log[A].generation[i];
    append(B, v, g)
}

inline start() {
    log[A].term++;
    drawn++;
    log[A].current = NEW_GENERATION;
    log[A].is_held = WAITS;
    log[A].is_compared = false
}

inline copy(to, from) {
    for (i : 0 .. ENTRIES) {
        log[to].value[i] = log[from].value[i];
        log[to].generation[i] = log[from].generation[i]
    }
    log[to].count = log[from].count;
    log[to].values = log[from].values;
    log[to].term = log[from].term;
    log[to].current = log[from].current;
    log[to].is_alone = log[from].is_alone;
    log[to].is_held = log[from].is_held;
    log[to].is_compared = log[from].is_compared
}

/* The other node has taken over. Unless the logs prove to differ, the old files are deleted. */
inline join_again(n, other, is_compacted, keeps_files) {
    i = log[n].count;
    if
    :: i <= log[other].count && SAME_GENERATION(i) && (is_compacted || SAME_DIGEST(i)) &&
       !(keeps_files) ->
        assert((log[n].values & ~log[other].values) == 0)
    :: else
    fi;
    is_over = true
}

active proctype pair() {
    byte i, v, g;
end:
    do
    :: atomic {
        !is_over && !has_diverged ->
        if
        :: written < ENTRIES && !log[A].is_held && (log[A].is_alone || IS_CURRENT) ->
            written++;
            g = log[A].current;
            append(A, written, g);
            if
            :: !log[A].is_alone -> replicate()
            :: else
            fi
        :: IS_LINKED && log[B].count < log[A].count -> replicate()
        :: IS_CURRENT -> log[A].is_alone = !log[A].is_alone /* a handover, or its end */
        :: log[A].is_compared -> log[A].is_compared = false
        :: starts < 2 && !has_taken_over -> starts++; start()
        :: !has_copy && !has_taken_over ->
            has_copy = true;
            copy(COPY, A);
            if
            :: has_memory = true
            :: skip
            fi
        :: has_copy && !is_reverted && !has_taken_over ->
            is_reverted = true;
            copy(A, COPY);
            if
            :: has_memory -> log[A].is_compared = KEEPS_VERDICT
            :: else -> start()
            fi
        :: !log[A].is_compared && !has_taken_over ->
            i = SHORTER;
            has_diverged = !SAME_GENERATION(i) || (has_memory && !SAME_DIGEST(i));
            assert(!has_diverged || has_memory);
            is_behind = log[B].count > log[A].count;
            log[A].is_held = is_behind;
            log[A].is_compared = !is_behind
        :: log[A].is_held && !has_taken_over ->
            has_taken_over = true;
            log[A].is_held = false;
            log[A].is_alone = true
        :: has_taken_over -> join_again(B, A, IS_COMPACTED, false)
        :: !has_taken_over && (is_behind || !log[A].is_alone || is_reverted) ->
            join_again(A, B, true, KEEPS_FILES)
        fi;
        i = 0; v = 0; g = 0;
#ifdef NO_END
        assert(!(is_over && is_reverted && written == ENTRIES));
#endif
    }
    :: else -> break
    od
}
