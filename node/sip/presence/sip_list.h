/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions to a resource list (RFC 4662). Each member authorizes the
 * subscriber separately. After the first NOTIFY, only members that changed are sent. */
#pragma once

#include "node/sip/core/sip_incoming.h"
#include "node/sip/presence/sip_package.h"

/* The contacts that the user is subscribed to or has a pending request for. It follows the
 * roster. */
extern const struct sip_package sip_list_of_roster;

/* The list that the SUBSCRIBE carried (RFC 5367). */
extern const struct sip_package sip_list_of_members;

/* The same two as busy lamps (sip_lamp.h). */
extern const struct sip_package sip_list_of_roster_lamps, sip_list_of_member_lamps;

/* Reads the body of such a SUBSCRIBE into the form of sip_dialog.members, in the request's
 * arena. Returns the number of members, or replies and returns -1. */
int sip_list_read(struct sip_incoming *request, struct span *ret_members);
