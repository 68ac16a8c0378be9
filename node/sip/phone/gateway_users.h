/* SPDX-License-Identifier: Apache-2.0 */
/* On a central cluster: follows who is signed in and who has set DND, and has the gateway links
 * work for them.
 *
 * One node is responsible for each user; when it fails, another subscribes again. A user's
 * gateway is the one assigned to the user, or else those of the user's lines, or else every
 * gateway: those that do not have the user refuse. Only DND that a client sets is mirrored, so
 * what a phone reports is never sent back to it. */
#pragma once

#include "node/sip/core/sip_context.h"

extern const struct sip_module gateway_users_module;
