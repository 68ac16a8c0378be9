/* SPDX-License-Identifier: Apache-2.0 */
/* SUBSCRIBE (RFC 6665, 4.2.1): creates, refreshes and ends subscriptions. Any node takes the
 * refresh of any dialog and becomes its owner. The 200 waits until another node has the record.
 */
#pragma once

#include "node/sip/core/sip_context.h"

extern const struct sip_module sip_subscribe_module;
