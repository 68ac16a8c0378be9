/* SPDX-License-Identifier: Apache-2.0 */
/* Queues a room's traffic for its occupants from federated domains. Their servers keep no
 * mirror of the room, so each update names its recipients. There is one update for each domain.
 */
#pragma once

#include "replication/apply/chat/apply_room_row.h"

/* As apply_room_host_event(). An occupant who enters also gets the occupants, the history and
 * the subject. */
void apply_federated_room_event(struct apply *a, const struct apply_room_row *room,
                                Peering__RoomUpdate *update);

/* update->stanza is a message of the room. */
void apply_federated_room_message(struct apply *a, Peering__RoomUpdate *update);
