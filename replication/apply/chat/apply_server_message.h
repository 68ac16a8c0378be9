/* SPDX-License-Identifier: Apache-2.0 */
/* Messages that the server sends for another system (MessagePut.is_from_server). A user gets
 * one from the cluster's domain, and a room's occupants with that domain as the nick. No user
 * can have that address or nick. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* Refusals: those of a message, "no-such-room" and "homed-at-peer". */
void apply_server_message_put(struct apply *a, const Store__MessagePut *c);
