/* SPDX-License-Identifier: Apache-2.0 */
/* Spreads verified addresses without a commit, and so without a quorum. A node tells each
 * linked node where it reaches the members that are missing from that node's report. The
 * receiver verifies the address itself (member_search.h).
 *
 * Threads: the cluster thread. */
#pragma once

#include "base/util/span.h"

struct links;
struct node_view;

void address_gossip_send(const struct node_view *view, struct links *links);

/* message: a Live message; those of other kinds are ignored. links may be NULL. */
void address_gossip_received(struct links *links, struct span message);
