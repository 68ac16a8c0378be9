/* SPDX-License-Identifier: Apache-2.0 */
/* Takes line state from PUBLISH requests (RFC 3903) on a telephony cluster and stores it:
 *
 * - dialog events of a PBX, for a directory number, a device or a user's first line;
 * - presence for a user, which is the DND that a central cluster mirrors to all the user's
 * lines;
 * - presence for a number or a device, which is that phone's own state and DND key.
 *
 * The 200 is sent when the change is committed, so every node accepts the entity tag. */
#pragma once

#include "node/sip/core/sip_context.h"

extern const struct sip_module line_publish_module;
