/* SPDX-License-Identifier: Apache-2.0 */
/* A witness's copy of the API tokens and administrator certificates, in memory. The witness
 * asks a full node for changes every second, and keeps its copy while none answers. The
 * revoked certificates are also in DATA_DIR/cluster/revoked.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/access.pb-c.h"

extern const struct services_module credential_copy_module;

/* The token or certificate with this ID, or NULL. The IDs of the two kinds differ in length.
 * Borrowed until the loop's next turn. */
const Admin__AdminCredential *credential_copy_find(const struct services_context *services,
                                                   struct span id);
