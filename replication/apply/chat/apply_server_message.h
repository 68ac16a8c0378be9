/* SPDX-License-Identifier: Apache-2.0 */
/* Messages that the server sends for another system (MessagePut.is_from_server). A user gets
 * one from the cluster's domain, and a room's occupants with that domain as the nick. No user
 * can have that address or nick.
 *
 * For a webhook, `from` is the nick in a room. It ends with a mark that no occupant may use. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

#define APPLY_SERVER_MESSAGE_MARK " (webhook)"

/* Refusals: those of a message, "no-such-room" and "homed-at-peer". */
void apply_server_message_put(struct apply *a, const Store__MessagePut *c);
