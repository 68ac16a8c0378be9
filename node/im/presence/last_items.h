/* SPDX-License-Identifier: Apache-2.0 */
/* A user's last PEP items for a remote contact that has not asked for particular nodes
 * (XEP-0163, 4.3.4).
 *
 * Threads: any worker. */
#pragma once

#include "base/util/span.h"

struct im_worker;

enum { LAST_ITEMS_NODES_MAX = 64 }; /* of one user; the items of further nodes are not sent */

/* user: bare. is_subscribed: the recipient has just subscribed to the user. */
void last_items_send_remote(struct im_worker *w, struct span user, struct span to,
                            bool is_subscribed);
