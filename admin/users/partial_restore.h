/* SPDX-License-Identifier: Apache-2.0 */
/* PartialRestoreService: the node opens a backup beside its own state (backup_copy.h), brings a
 * missing user or room back (partial_subject.h), and then adds the missing messages
 * (backup_extract.h). The caller drives every step. No progress is stored, because a repeated
 * restore skips what is there. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module partial_restore_module;
