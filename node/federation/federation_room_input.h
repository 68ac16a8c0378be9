/* SPDX-License-Identifier: Apache-2.0 */
/* Stanzas from users of other servers to our rooms (XEP-0045). Such an occupant has no session,
 * and is identified by a hash of its full JID.
 *
 * Threads: the service's worker. */
#pragma once

#include "node/federation/federation_input.h"

void federation_room_input_take(const struct federation_input *in);
