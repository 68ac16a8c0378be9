/* SPDX-License-Identifier: Apache-2.0 */
/* BackupService.Open and Read handlers (services_context.h). They serve a point-in-time
 * checkpoint of the cluster's state as files (replication/checkpoint_source.h). The client
 * encrypts them, so the passphrase never reaches the server. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_backup_module;
