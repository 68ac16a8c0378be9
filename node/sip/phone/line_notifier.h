/* SPDX-License-Identifier: Apache-2.0 */
/* Answers subscriptions to the lines of a telephony cluster (RFC 6665), with the event packages
 * presence and dialog. A central cluster subscribes to a user; a phone or a PBX to a directory
 * number or a device, and these also see the DND that a client has set.
 *
 * A subscription stays on the node that accepted it. After a restart its refresh gets 481, and
 * the subscriber starts again. */
#pragma once

#include "node/sip/core/sip_context.h"

extern const struct sip_module line_notifier_module;
