/* SPDX-License-Identifier: Apache-2.0 */
/* Validation of calendar server objects. */
#pragma once

#include "cluster/services/object/object_edit.h"

/* The stage hook of the calendar server kind. */
bool calendar_rules_stage(struct object_edit *edit);
