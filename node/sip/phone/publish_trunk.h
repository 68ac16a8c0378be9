/* SPDX-License-Identifier: Apache-2.0 */
/* The SIP publish trunk of a telephony cluster. The leader publishes the state of every user
 * who has a line and the flag publish_phone_presence; a new leader publishes everything again.
 * It stores the trunk's status for `presencectl trunk list` and `check`. */
#pragma once

#include "node/sip/core/sip_context.h"

extern const struct sip_module publish_trunk_module;
