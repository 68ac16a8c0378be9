/* SPDX-License-Identifier: Apache-2.0 */
/* The sessions of a lost node that cannot resume appear offline: to contacts, in their rooms,
 * and to the local recipients of their directed presence. This needs no quorum.
 *
 * The mirror stays, because its node may only be cut off, or the quorum may return in time for
 * a resumption. The session then appears again. If its node has restarted and no node can
 * resume it, it is ended in the log before its resume window has passed.
 *
 * Threads: the user's worker. */
#pragma once

#include <stddef.h>

struct im_worker;
struct live_session;
struct user;

/* After the loss of a node. Noticing that takes up to 8 s, and the next sweep 2 s. */
enum { SUSPENSION_AFTER_MS = 40000 };

/* Call periodically for each mirror. ended_count starts at 0, and limits one sweep's commands.
 */
void suspension_sweep(struct im_worker *w, struct live_session *l, size_t *ended_count);
void suspension_set(struct user *u, struct live_session *l, bool is_suspended);
