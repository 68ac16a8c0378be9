/* SPDX-License-Identifier: Apache-2.0 */
/* PUBLISH (RFC 3903) for the event packages presence and dialog.
 *
 * A user publishes only for that user, and a trunk for any. What a presence gateway publishes,
 * and every dialog event, is phone state. The IM core keeps the publications. */
#pragma once

#include "node/sip/core/sip_context.h"

extern const struct sip_module sip_publish_module;
