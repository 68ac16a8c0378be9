/* SPDX-License-Identifier: Apache-2.0 */
/* Puts messages, compliance records and the owners of uploads back from a backup. Each keeps
 * its log index, and so its ID, its place and its owner (read_address.h). Level 4. */
#pragma once

#include "replication/apply/apply.h"

void apply_backup_restore(struct apply *a, const Store__HistoryRestore *c);
