/* SPDX-License-Identifier: Apache-2.0 */
/* Input from the other nodes of the cluster, as struct cluster_live reports it.
 * Threads: any, one at a time. */
#pragma once

#include "node/im/core/im.h"

/* A link to the node is up. The node has none of our live state yet. */
void im_peer_opened(struct im *im, uint64_t node, uint64_t epoch);

/* The link to the node is lost. The state received from it is kept. */
void im_peer_lost(struct im *im, uint64_t node);

/* Handles a presenced.live.v1.Note from a node; note is borrowed. Malformed ones are
 * dropped. */
void im_peer_received(struct im *im, uint64_t from, struct span note);
