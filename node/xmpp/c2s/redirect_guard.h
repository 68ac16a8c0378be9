/* SPDX-License-Identifier: Apache-2.0 */
/* Redirect loop guard. A node whose users have been moved away redirects clients with
 * see-other-host. Some clients do not support that or know no other node, so one that returns
 * soon is served instead.
 *
 * Each redirect lets one later connection from the same IP address in. In a login storm, half
 * of the clients behind one address are therefore served, and drained later
 * (node/im/session/drain.h).
 *
 * Threads: any. All workers share one instance, because a client may return to any of them. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/event/atomic_cell.h"

enum { REDIRECT_GUARD_SLOTS = 4096, REDIRECT_GUARD_BACK_MS = 120000 };

/* A zeroed struct is valid. */
struct redirect_guard {
    struct atomic_cell
        redirected_ms[REDIRECT_GUARD_SLOTS]; /* indexed by address hash; 0: unused */
};

/* Records a connection from peer. Returns true if it should be redirected. */
bool redirect_guard_take(struct redirect_guard *d, const struct sockaddr_storage *peer,
                         uint64_t now_ms);
