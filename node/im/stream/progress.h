/* SPDX-License-Identifier: Apache-2.0 */
/* Batched session progress updates. Writes to the store the state that has no log entry of its
 * own: safe counts, client acknowledgements and TCP-level delivery. One command covers many
 * sessions and is delayed by at most PROGRESS_DELAY_MS. One with only acknowledgements of
 * marked messages may then wait for this node's next proposal (PROPOSAL_WAIT_MS).
 *
 * A safe count needs no entry if the session's mirror carries it. That is so after broadcast
 * presence, and when the client asks for an acknowledgement: the count is then sent to all
 * nodes, and acknowledged once they all have it. So is a count that would be a session's only
 * update, as after an IQ, a chat state or a relayed receipt. Acknowledged counts reach the log
 * within PROGRESS_MIRRORED_MS, for the case that no node has the mirror any more. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/event/wheel.h"

struct im_worker;
struct progress_batch;
struct session;

enum {
    PROGRESS_DELAY_MS = 100,
    PROGRESS_MIRRORED_MS = 10000,
    /* Flush at once at this many confirmed rows: rows deleted soon enough are never written to
     * the state database. */
    PROGRESS_ROWS_MAX = 2048,
    PROGRESS_INBOX_SHARE = 4,        /* or at inbox_max divided by this, if that is less */
    PROGRESS_UNMARKED_MAX = 1 << 20, /* acknowledged stanzas without a mark or an update */
    PROGRESS_SESSIONS_MAX = 256,     /* per command */
};

struct progress {
    struct im_worker *worker;
    struct session *first, *last; /* sessions with pending updates */
    struct wheel_timer timer;
    struct wheel_timer mirrored;
    struct progress_batch *refused; /* batches to be proposed again */
    struct message turn;            /* posted for an immediate flush */
    size_t confirmed_count;         /* confirmed rows of all sessions since the last flush */
    bool is_turn_asked;
};

void progress_open(struct progress *p, struct im_worker *w);

/* Schedules an update for the session. */
void progress_touch(struct session *s);
/* Call when the session's safe count or safe_wanted may have changed. */
void progress_safe_moved(struct session *s);
/* Call before stanza n, a broadcast presence, is sent to the other nodes. */
void progress_presence(struct session *s, uint64_t n);
/* The same for a status or chat state in a room. */
void progress_transient(struct session *s, uint64_t n);
/* The client confirmed an inbox row. is_marked: its send mark and client_h already imply
 * that. */
void progress_confirm(struct session *s, uint64_t index, bool is_marked);

/* Proposes the pending updates now, for one session or for all. */
void progress_flush_session(struct session *s);
void progress_flush(struct progress *p);
/* Removes a session from the list before it is freed. */
void progress_forget(struct session *s);
void progress_done(struct progress *p);
