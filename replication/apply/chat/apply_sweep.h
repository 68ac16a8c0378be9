/* SPDX-License-Identifier: Apache-2.0 */
/* Erases the messages of a deleted room or user. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"

struct apply;

/* Erases at most max archived and max other messages of a room, up to the index `last`. Returns
 * whether none is left. */
bool apply_sweep_room(struct apply *a, struct span room, uint64_t last, size_t max);

/* Erases all messages of a user, also from the inboxes of others. */
void apply_sweep_user(struct apply *a, struct span user);
