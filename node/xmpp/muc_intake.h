/* SPDX-License-Identifier: Apache-2.0 */
/* What clients send to the service of rooms, to a room, or to one of its occupants (XEP-0045, 7
 * and 8): presence and messages go into the log; requests are answered by muc_iq.c, or passed
 * on from occupant to occupant.
 *
 * Threads: the user's worker. */
#pragma once

#include "node/xmpp/xmpp_iq.h"

/* The stanza may be of any kind; in->to is an address that rooms_is(). Ends like a request of
 * xmpp_iq.h. */
void muc_intake_stanza(struct xmpp_iq *in);
