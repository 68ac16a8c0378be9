/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of a room that is deleted. A new room with its name sees none of them.
 *
 * They are swept in steps, up to the index of the deletion. Once a room of that name has had a
 * grace period, the name has periods (read_address.h), and they are purged like a user's. */
#pragma once

#include "replication/apply/apply.h"

/* Call before a persistent room is deleted. Begins its grace period, if the cluster has one. */
void apply_room_end_save(struct apply *a, struct span room);

/* Call when a room is deleted. Begins to erase its messages, unless it was saved. */
void apply_room_end_archive(struct apply *a, struct span room);

/* The next step of a sweep, if one is pending. */
void apply_room_end_sweep(struct apply *a);
