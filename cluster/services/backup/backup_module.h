/* SPDX-License-Identifier: Apache-2.0 */
/* Scheduled backups (docs/operate/backup.md): their API, runner, metrics and check. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module backup_module;
