/* SPDX-License-Identifier: Apache-2.0 */
/* Admits a guest's stanzas (read_guest.h). A guest addresses its own account, the server, the
 * upload service and its own rooms. Every other address gets the answer of one that does not
 * exist, and is not looked up. The tables of iq_router.c and muc_iq.c say which requests a
 * guest may make there.
 *
 * Threads: the user's worker. */
#pragma once

#include "node/xmpp/core/xmpp_iq.h"

/* Returns false if it has handled the stanza. Otherwise it may have changed the stanza and
 * in->to: in a room, a guest has the nickname and the presence that the server gives it. */
bool xmpp_guest_admit(struct xmpp_iq *in);

/* The text of the stream error if the user is a guest whose access has ended; else NULL. */
const char *xmpp_guest_cause(const struct xmpp_session *f);
