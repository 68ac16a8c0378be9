/* SPDX-License-Identifier: Apache-2.0 */
/* Routes answers by full JID, for sessions that a node does not know yet. Answers are IQ
 * responses, errors and transient normal messages.
 *
 * A client can send a request as soon as its own node has bound the resource. The answer can
 * enter the cluster at another node, for example over a peer's link. Until that node applies
 * the claim, it either has no mirror for the JID, or still has a former session's mirror.
 *
 * A node without a mirror offers the answer to all other nodes. The node of a former session
 * also offers the answer, unless it has the new session. An offer has a session id of zeros,
 * and is never forwarded.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct im_worker;
struct packet;

struct answer_route {
    struct packet *packet;
    const char *reason;   /* if set, the answer is the packet's bounce to its sender */
    uint64_t after_index; /* the log entry that must be delivered first */
};

/* Offers the answer to the other nodes. Ignores other stanzas, such as requests and chat. */
void answer_route_offer(struct im_worker *w, struct answer_route answer);

/* Handles an answer from another node for a session id that is not served here. */
void answer_route_receive(struct im_worker *w, struct span session_id,
                          struct answer_route answer);
