/* SPDX-License-Identifier: Apache-2.0 */
/* The requests of guest_stanza.h, to a room or to the requester's own account. guest_plan.h
 * decides who may change what.
 *
 * Threads: the user's worker. */
#pragma once

#include "proto/xml/xml_node.h"

struct xmpp_iq;

void iq_guest_handle(struct xmpp_iq *iq, const struct xml_node *payload);

/* Whether the requester may invite a guest to the room that the request is for. */
bool iq_guest_may_invite(const struct xmpp_iq *iq);

/* A room's ad-hoc command (XEP-0050), and its disco#items of commands. */
void iq_guest_command(struct xmpp_iq *iq, const struct xml_node *payload);
void iq_guest_list_commands(struct xmpp_iq *iq);
