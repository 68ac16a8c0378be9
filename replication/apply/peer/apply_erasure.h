/* SPDX-License-Identifier: Apache-2.0 */
/* Carries the erasure of uploaded files to the peers (level 4).
 *
 * A peer that shares the domain, or has private files, may have fetched any file, and does not
 * know whose it is. So after an erasure, and with each comparison, paced steps scan this
 * cluster's uploads and queue the IDs of the erased ones. All peers also get the ID of an
 * erased account, because a moved user's files stay with the former home. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* Erases the account's files here, and tells the peers. "" is nobody. */
void apply_erasure_account(struct apply *a, struct span user, char *account);

/* One step of the scan, while PeerComparisonRow.erased is not read_upload_erasure(). It queues
 * about `size` bytes. */
void apply_erasure_scan(struct apply *a, uint64_t peer, uint32_t size);

/* From a peer. It cannot erase the files of a user whose home is this cluster. */
void apply_erasure_receive(struct apply *a, const Peering__Erasure *erasure);
