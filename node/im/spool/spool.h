/* SPDX-License-Identifier: Apache-2.0 */
/* The spool: one-to-one messages that this node accepted without a quorum.
 *
 *   spool_append -> synced to the local disk -> answered ... quorum -> committed in order
 *
 * Every message gets a sequence number, and the store remembers the last one that it committed
 * for each node (apply_spool.h). A message is therefore committed once, also if the node
 * restarts meanwhile. The file (spool_file.h) is emptied when all of it is committed.
 *
 * A node that has joined again under a new id commits its older messages under the old one.
 *
 * Threads: the spool has its own. The functions may be called from any, unless noted. */
#pragma once

#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"

struct loop;
struct packet;
struct replica;
struct spool;

/* Reads the spool in data_dir and starts its thread. Blocks. On failure the reason is appended
 * to `why`. The replica is borrowed until spool_halt(). */
int spool_open(const char *data_dir, struct replica *replica, struct spool **ret_spool,
               struct strbuf *why);
/* On the opening thread, once no request is unanswered: ends the thread. Accepts NULL. */
void spool_halt(struct spool *spool);
/* After the replica has answered all proposals or was freed. Accepts NULL. */
void spool_free(struct spool *spool);

struct spool_request {
    struct message message;
    struct loop *home;
    void (*answered)(struct spool_request *request); /* called on the `home` loop */
    /* Both must stay valid until the answer. The spool links them, and sets the node, the
     * sequence numbers, the time and the applied index. */
    Store__MessagePut put;
    Store__Spooled spooled;
    uint64_t size_max; /* of the file */
    bool has_no_copy;  /* spool_replay() leaves it out */

    int rc;            /* 0, ERR_FULL, ERR_TOO_BIG or -errno */
    bool is_duplicate; /* a resent message that is already in the spool or the store */
    bool is_late; /* synced after the node released its clients, which resend it elsewhere */
    struct spool_request *next;
};

/* Stores a message. The spool owns the request until it is answered. */
void spool_append(struct spool *spool, struct spool_request *request);

/* Records that the recipient has confirmed a message, so that it needs no inbox row.
 * session_id: of the session that confirmed it; empty if that is unknown. */
void spool_confirm(struct spool *spool, uint64_t sequence, struct span session_id);

/* Calls each(), on the spool's thread, for every message that was in the file at the start and
 * is neither confirmed nor committed. each() takes the packet. */
void spool_replay(struct spool *spool, void (*each)(struct packet *p, void *arg), void *arg);

/* Its thread's loop, for loop_beat(); borrowed. */
struct loop *spool_loop(const struct spool *spool);

/* The sequence number up to which all messages are committed. */
uint64_t spool_committed(const struct spool *spool);
/* Whether messages from an outage are still uncommitted. New ones must then be spooled after
 * them. */
bool spool_is_catching_up(const struct spool *spool);
