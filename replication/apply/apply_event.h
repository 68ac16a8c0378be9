/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the change feed's rows for the named events (read_event.h) of which no client is
 * notified. Below LEVEL_NAMED_EVENTS nothing is added. The functions overwrite a->key. */
#pragma once

#include "replication/apply/apply.h"

/* subject: a user, team or room. member: a user of that team, or empty. */
void apply_event(struct apply *a, const char *name, struct span subject, struct span member);
void apply_event_session(struct apply *a, const char *name, const Store__SessionRow *session);
/* "room.changed", from LEVEL_COMPLETE_EVENTS. member: whose affiliation changed, or empty. */
void apply_event_room_changed(struct apply *a, struct span room, struct span member);
void apply_event_node(struct apply *a, const Store__NodeEventRow *event);
