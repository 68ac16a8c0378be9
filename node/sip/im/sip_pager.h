/* SPDX-License-Identifier: Apache-2.0 */
/* Incoming MESSAGE requests (RFC 3428), mapped to chat messages as in RFC 7572.
 *
 * Text is committed before the answer: 200 if the recipient is online, and 202 if it waits in
 * the inbox. A composition indication (RFC 3994) becomes a chat state and is not stored.
 * message_body.h has the formats. */
#pragma once

#include "node/sip/core/sip_context.h"

extern const struct sip_module sip_pager_module;
