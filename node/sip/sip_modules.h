/* SPDX-License-Identifier: Apache-2.0 */
/* The modules of the SIP server (sip_context.h). */
#pragma once

#include "node/sip/core/sip_context.h"

/* In the order in which they are opened; ends with NULL. */
extern const struct sip_module *const sip_modules[];
