/* SPDX-License-Identifier: Apache-2.0 */
/* A guest or an insider may not read a room's earlier messages, so no new message may repeat
 * one. A reply loses its quotation, and a correction is refused.
 *
 * Threads: the user's worker. */
#pragma once

#include "node/xmpp/core/xmpp_iq.h"

/* For a groupchat message. Returns false if it has refused it. */
bool muc_earlier_admit(const struct xmpp_iq *in);
