/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of peer clusters: PeerService and the `peers` checks. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module peer_module;
