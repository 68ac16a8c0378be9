/* SPDX-License-Identifier: Apache-2.0 */
/* The spooled messages (spool.h) that a worker's users have not confirmed yet. It takes the
 * place of the inbox until they are committed: a user who logs in without a quorum gets them as
 * early copies.
 *
 * A session gets them in order. A copy for another node names the one sent to that session
 * before it. If that one is missing, the node drops the copy and requests all of them again.
 *
 * Threads: the recipient's worker, unless noted. */
#pragma once

#include <stdint.h>

#include "base/util/hashmap.h"
#include "base/util/span.h"

struct im_worker;
struct packet;

enum {
    /* Limits of one flush batch; the next batch follows when this one is confirmed. Both are
     * well below the default limits of a client's queue. */
    SPOOL_BACKLOG_BATCH_COUNT = 1000,
    SPOOL_BACKLOG_BATCH_SIZE = 1 << 20,
};

struct spool_backlog {
    struct hashmap users; /* bare JID to struct spool_backlog_user */
    uint64_t trimmed_to;
};

/* Sends a spooled message to its recipient's worker, if the recipient is local, and takes the
 * packet. arg is the struct im. Any thread. */
void spool_backlog_post(struct packet *p, void *arg);

/* Delivers the user's messages to the sessions that do not have them yet, after the current
 * callback and before any later spooled message. */
void spool_backlog_flush(struct im_worker *w, struct span user);

/* Asks another node to flush the user, because a copy from its spool is missing. */
void spool_backlog_request(struct im_worker *w, struct span user, uint64_t node);

/* Call when that node is reachable again. Flushes each user with a session there, because
 * copies may have been dropped and later messages must not overtake them. */
void spool_backlog_resend(struct im_worker *w, uint64_t node, uint64_t epoch);

/* A session of the user has confirmed a message of that node's spool. See spool_confirm(). */
void spool_backlog_confirm(struct im_worker *w, struct span user, struct span session_id,
                           uint64_t node, uint64_t sequence);

/* Forgets the messages up to this sequence number, because they are committed. */
void spool_backlog_trim(struct spool_backlog *backlog, uint64_t committed);
void spool_backlog_done(struct spool_backlog *backlog);
