/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/im_peer.h"

#include "node/im/sync/live_receive.h"

void im_peer_opened(struct im *im, uint64_t node, uint64_t epoch)
{
    live_receive_peer_opened(im, node, epoch);
}

void im_peer_lost(struct im *im, uint64_t node)
{
    live_receive_peer_lost(im, node);
}

void im_peer_received(struct im *im, uint64_t from, struct span note)
{
    live_receive_input(im, from, note);
}
