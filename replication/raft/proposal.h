/* SPDX-License-Identifier: Apache-2.0 */
/* Proposal: a request to commit one command, and its result.
 *
 * Most callers use commit_send(). Otherwise embed it, set `home` (the originating loop) and
 * `answered`, fill it and call replica_propose(). The replica owns it until it is answered,
 * exactly once, on that loop. Zeroed is ready.
 *
 * If the loop stops first, there is no answer: the proposal's contents are released, and
 * `discarded` or the loop's owner must free the embedding object. */
#pragma once

#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"

struct loop;

enum { PROPOSAL_WAIT_MS = 100 };

struct proposal {
    struct message message; /* owned by the replica while proposed */
    struct loop *home;      /* where the answer is delivered; not NULL */
    /* Called on the originating loop with its owner. The caller owns the proposal again. */
    void (*answered)(struct proposal *p, void *owner);
    void (*discarded)(struct proposal *p); /* on any thread; may be NULL */
    /* 0: committed and applied; result is set. Refused without entering the log:
     * ERR_NOT_LEADER, ERR_FULL, ERR_NO_SPACE, ERR_CLOSED, ERR_TOO_BIG, ERR_DENIED (on a
     * witness). ERR_UNKNOWN: it may or may not be committed; never report it as done or as
     * refused. */
    int rc;
    Store__Result *result; /* until proposal_release() */
    struct strbuf command; /* header and packed command: proposal_fill() */
    bool may_wait; /* up to PROPOSAL_WAIT_MS, to share the commit of this node's next one */

    /* Private to the replica. */
    bool is_user_data;     /* refused once the disk is in its reserve */
    Store__Result numbers; /* storage for a result that has only numbers */
    struct proposal *next;
    uint64_t sequence;
    uint64_t since_us; /* monoclock_us() of its arrival */
};

/* Stores a command in a proposal, releasing any previous command or result. A command over
 * COMMAND_SIZE_MAX leaves it empty, and replica_propose() then returns ERR_TOO_BIG. */
void proposal_fill(struct proposal *p, const Store__Command *command);

/* The same with NodeUp of a node, its new epoch and the process's boot id. */
void proposal_fill_node_up(struct proposal *p, uint64_t node_id, const char *node_name,
                           uint64_t epoch, uint64_t boot_id, uint32_t level);

/* Stores a copy of a result. */
void proposal_set_result(struct proposal *p, const Store__Result *result);

/* Releases command and result; the proposal can be filled again. Not while proposed. */
void proposal_release(struct proposal *p);
