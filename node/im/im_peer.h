/* SPDX-License-Identifier: Apache-2.0 */
/* Input from the other nodes of the cluster, as struct cluster_live reports it.
 * Threads: any, one at a time. */
#pragma once

#include "node/im/im.h"

/* A node can be told things from here on, and knows nothing of ours yet. */
void im_peer_opened(struct im *im, uint64_t node, uint64_t epoch);

/* There is no way to it any more; what it has told stays. */
void im_peer_lost(struct im *im, uint64_t node);

/* It says something (presenced.live.v1.Note); borrowed. What is none is dropped. */
void im_peer_said(struct im *im, uint64_t from, struct span note);
