/* SPDX-License-Identifier: Apache-2.0 */
/* Repeats the presence of all users for their watchers in a peer cluster. The walk visits one
 * worker after the other, at the pace of its scheduler.
 *
 * Threads: the worker that has the peer's connection. */
#pragma once

#include <stdint.h>

struct im_worker;

/* Once the connection has the whole snapshot, remote_peer_snapshot() returns the number. */
void remote_snapshot_start(struct im_worker *w, uint64_t peer, uint64_t number);
