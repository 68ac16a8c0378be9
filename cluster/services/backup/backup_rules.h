/* SPDX-License-Identifier: Apache-2.0 */
/* The stage hook (object_edit.h) of backup schedules. */
#pragma once

#include "cluster/services/object/object_edit.h"

bool backup_rules_stage(struct object_edit *edit);
