/* SPDX-License-Identifier: Apache-2.0 */
/* Retention of the compliance record. A row stays while one of its users or its room is on
 * hold, even if the hold began later. A download stays while its file is kept. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_expiry_trim(struct apply *a, const Store__ComplianceTrim *c);
