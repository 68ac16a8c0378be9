/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of peer clusters: PeerService and the `peers` checks. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module peer_module;
