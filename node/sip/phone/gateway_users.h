/* SPDX-License-Identifier: Apache-2.0 */
/* On a central cluster: tracks which users are signed in and have set DND, and updates the
 * gateway links for them. A user's calls are followed while the user is signed in, while a busy
 * lamp shows them, and always with presence.show_offline_phones. One node is responsible for
 * each user; when it fails, another subscribes again.
 *
 * A user's gateway is the one assigned to the user, or else those of the user's lines, or else
 * every gateway; a gateway that does not know the user refuses. Only DND that a client sets is
 * mirrored, so state that a phone reports is never sent back to it. */
#pragma once

#include "node/sip/core/sip_context.h"

extern const struct sip_module gateway_users_module;
